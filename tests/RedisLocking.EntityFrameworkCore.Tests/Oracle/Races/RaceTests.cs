namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>Checks the guarantee of <c>AddFence</c> with generated races.</summary>
/// <remarks>Set <c>ORACLE_RACES</c> and <c>ORACLE_SEED</c> for a longer run. <c>ORACLE_WITHIN_GUARANTEE=1</c> skips the seeds of all other races.</remarks>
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
        foreach (var (seed, race) in GenerateRaces().Take(count).TakeWhile(_ => findings.Count < maxFindings))
        {
            var violation = await runner.CheckAsync(race);
            if (violation is not null)
                findings.Add($"ORACLE_SEED={seed} ORACLE_RACES=1. {violation}\n{race.First}\n{race.Second}\nRecordsOnAcquire: {race.RecordsOnAcquire}\n");
        }

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{count} races: {runner.WithinGuarantee} within the guarantee, {runner.RejectedHolders} holders rejected, "
            + $"{runner.RejectedSnapshots} old snapshots rejected, {runner.LostWithWarning} updates lost with a warning.");
        Assert.True(findings.Count == 0, string.Join('\n', findings));

        // These minimums ensure that the rules don't pass vacuously.
        runner.WithinGuarantee.ShouldBeGreaterThanOrEqualTo(count / 3);
        runner.RejectedHolders.ShouldBeGreaterThanOrEqualTo(count / 30);
        if (provider == Provider.PostgreSql)
            (await runner.CountCombinedWritesAsync()).ShouldBeGreaterThanOrEqualTo(count / 30);
    }

    private IEnumerable<(int Seed, Race Race)> GenerateRaces()
    {
        var isLimitedToGuarantee = OracleTests.ReadSetting("ORACLE_WITHIN_GUARANTEE", 0) == 1;
        for (var seed = OracleTests.ReadSetting("ORACLE_SEED", 0); ; seed++)
        {
            var race = Race.Generate(provider, seed);
            if (!isLimitedToGuarantee || race.IsWithinGuarantee(provider))
                yield return (seed, race);
        }
    }
}

[Tier.Unit]
public sealed class SqliteRaceTests(Databases databases) : RaceTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlRaceTests(Databases databases) : RaceTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlRaceTests(Databases databases) : RaceTests(databases, Provider.MySqlConnector);
