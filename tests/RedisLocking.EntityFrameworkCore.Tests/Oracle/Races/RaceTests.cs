namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>Checks the guarantee of <c>AddFence</c> with generated races. Set <c>ORACLE_RACES</c> and <c>ORACLE_SEED</c> for a longer run.</summary>
public abstract class RaceTests(Databases databases, Provider provider)
{
    private const int DefaultRaces = 150;

    [Fact]
    [Tier.Campaign]
    public async Task Generated_races_lose_no_update_and_log_no_warning_within_the_guarantee()
    {
        var count = OracleTests.ReadSetting("ORACLE_RACES", DefaultRaces);
        var maxFindings = OracleTests.ReadSetting("ORACLE_FINDINGS", 3);
        await using var runner = await RaceRunner.StartAsync(databases, provider);
        List<string> findings = [];
        foreach (var seed in Enumerable.Range(OracleTests.ReadSetting("ORACLE_SEED", 0), count).TakeWhile(_ => findings.Count < maxFindings))
        {
            var race = Race.Generate(provider, seed);
            if (await runner.CheckAsync(race) is { } violation)
                findings.Add($"ORACLE_SEED={seed} ORACLE_RACES=1. {violation}\n{race.First}\n{race.Second}\nRecordsOnAcquire: {race.RecordsOnAcquire}\n");
        }

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{count} races: {runner.WithinGuarantee} within the guarantee, {runner.RejectedHolders} holders rejected, "
            + $"{runner.RejectedSnapshots} old snapshots rejected, {runner.LostWithWarning} updates lost with a warning.");
        Assert.True(findings.Count == 0, string.Join('\n', findings));

        // These minimums ensure that the rules don't pass vacuously.
        runner.WithinGuarantee.ShouldBeGreaterThanOrEqualTo(count / 2);
        runner.RejectedHolders.ShouldBeGreaterThanOrEqualTo(count / 30);
    }
}

[Tier.Unit]
public sealed class SqliteRaceTests(Databases databases) : RaceTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlRaceTests(Databases databases) : RaceTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlRaceTests(Databases databases) : RaceTests(databases, Provider.MySqlConnector);
