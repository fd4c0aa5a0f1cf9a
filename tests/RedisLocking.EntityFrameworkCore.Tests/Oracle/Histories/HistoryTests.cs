namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Histories;

/// <summary>Checks generated histories, in which one scope loads entities before its locks, while other requests change, hide and delete their rows.</summary>
/// <remarks>Set <c>ORACLE_HISTORIES</c> and <c>ORACLE_SEED</c> for a longer run.</remarks>
public abstract class HistoryTests(Databases databases, Provider provider, int defaultHistories)
{
    [Fact]
    [Tier.Campaign]
    public async Task Generated_histories_lose_no_update_and_write_no_row_that_the_application_has_not_changed()
    {
        var count = OracleTests.ReadSetting("ORACLE_HISTORIES", defaultHistories);
        var maxFindings = OracleTests.ReadSetting("ORACLE_FINDINGS", 3);
        await using var runner = await HistoryRunner.StartAsync(databases, provider);
        List<string> findings = [];
        foreach (var seed in Enumerable.Range(OracleTests.ReadSetting("ORACLE_SEED", 0), count).TakeWhile(_ => findings.Count < maxFindings))
        {
            var violation = await runner.CheckAsync(HistoryStep.Generate(seed));
            if (violation is not null)
                findings.Add($"ORACLE_SEED={seed} ORACLE_HISTORIES=1. {violation}\n");
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{count} histories: {runner.Commits} handlers committed, and {runner.Rejections} were rejected.");
        Assert.True(findings.Count == 0, string.Join('\n', findings));

        // These minimums ensure that the rules don't pass vacuously.
        runner.Commits.ShouldBeGreaterThanOrEqualTo(count);
        runner.Rejections.ShouldBeGreaterThanOrEqualTo(count / 30);
    }
}

[Tier.Unit]
public sealed class SqliteHistoryTests(Databases databases) : HistoryTests(databases, Provider.Sqlite, defaultHistories: 200);

[Tier.System]
public sealed class PostgreSqlHistoryTests(Databases databases) : HistoryTests(databases, Provider.PostgreSql, defaultHistories: 60);

[Tier.System]
public sealed class MySqlHistoryTests(Databases databases) : HistoryTests(databases, Provider.MySqlConnector, defaultHistories: 60);
