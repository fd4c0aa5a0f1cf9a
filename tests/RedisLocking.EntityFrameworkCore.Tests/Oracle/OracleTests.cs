using RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>
/// Runs generated handlers with plain EF Core and with each kind of fence, alone and with a second holder. A seed reproduces its handler.
/// A second test generates the code around the handlers as well, as scenarios.
/// For a long run, set <c>ORACLE_HANDLERS</c> to their number and <c>ORACLE_SEED</c> to the first seed. On PostgreSQL, run at most 2,500 at a
/// time, because Npgsql never returns a connection to its pool that has failed to join a <c>TransactionScope</c>.
/// </summary>
public abstract class OracleTests(Databases databases, Provider provider, int defaultHandlers)
{
    private const int DefaultScenarios = 200;
    private const int SeedsPerProgressLine = 500;

    private static readonly Fencing[] FencingModes = [Fencing.FencedAttribute, Fencing.AutomaticFence, Fencing.AcquiredLease];

    [Fact]
    [Tier.Campaign]
    public Task Generated_handlers_behave_like_plain_EF_Core_and_never_write_after_a_second_holder() => CheckHandlersAsync(interceptsCommands: true);

    /// <summary>Covers the code around a handler: late saves, background tasks, other connections, tenants, migrations and each kind of lock.</summary>
    [Fact]
    [Tier.Campaign]
    public async Task Generated_scenarios_are_rejected_only_after_a_newer_holder_and_have_no_gap_without_a_warning()
    {
        var count = ReadSetting("ORACLE_HANDLERS", DefaultScenarios);
        var maxFindings = ReadSetting("ORACLE_FINDINGS", 3);
        await using var runner = await ScenarioRunner.StartAsync(databases, provider);
        var rules = new ScenarioRules(runner);
        List<string> findings = [];
        foreach (var seed in Enumerable.Range(ReadSetting("ORACLE_SEED", 0), count).TakeWhile(_ => findings.Count < maxFindings))
        {
            var violation = await rules.CheckAsync(ScenarioGenerator.Generate(provider, seed), seed);
            if (violation is null)
                continue;

            // Each run of a scenario that deadlocks takes a full timeout, so set ORACLE_SHRINK=0 to survey many findings.
            if (ReadSetting("ORACLE_SHRINK", 1) != 0)
                violation = await rules.ShrinkAsync(violation);

            findings.Add($"ORACLE_SEED={seed} ORACLE_HANDLERS=1. {violation}");
            TestContext.Current.TestOutputHelper!.WriteLine(findings[^1]);
        }

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{count} scenarios: {rules.SkippedScenarios} skipped, {rules.Waiters} waiters, {rules.Rejections} rejected, "
            + $"{rules.StoppedHolders} previous holders stopped, {rules.ExplainedGaps} gaps with a warning.");
        Assert.True(findings.Count == 0, string.Join('\n', findings));

        // These limits ensure that the rules don't pass vacuously.
        rules.SkippedScenarios.ShouldBeLessThanOrEqualTo(count / 50);
        rules.Waiters.ShouldBeGreaterThanOrEqualTo(count / 2);
        rules.Rejections.ShouldBeGreaterThanOrEqualTo(count / 10);
        rules.StoppedHolders.ShouldBeGreaterThanOrEqualTo(count / 4);
    }

    internal static int ReadSetting(string variable, int defaultValue) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text) : defaultValue;

    protected async Task CheckHandlersAsync(bool interceptsCommands)
    {
        var count = ReadSetting("ORACLE_HANDLERS", defaultHandlers);
        var maxFindings = ReadSetting("ORACLE_FINDINGS", 3);
        var generator = new HandlerGenerator(hasScopes: provider != Provider.Sqlite);
        await using var runner = await Runner.StartAsync(databases, provider, interceptsCommands);
        var rules = new FencingInvariants(runner);
        List<string> findings = [];
        foreach (var seed in Enumerable.Range(ReadSetting("ORACLE_SEED", 0), count).TakeWhile(_ => findings.Count < maxFindings))
        {
            var handler = generator.Generate(seed);
            if (seed % SeedsPerProgressLine == 0)
                TestContext.Current.TestOutputHelper!.WriteLine($"Seed {seed}, after {findings.Count} findings.");
            var baselineRun = await runner.RunAsync(handler, new ExecutionMode(Fencing.None));
            foreach (var fencing in FencingModes)
            {
                var finding = await rules.CheckAsync(baselineRun, handler, fencing, seed);
                if (finding is null)
                    continue;

                var shrunk = await HandlerShrinker.ShrinkAsync(finding, smaller => CheckEveryPausePointAsync(smaller, fencing));
                findings.Add($"ORACLE_SEED={seed} ORACLE_HANDLERS=1, shrunk. {shrunk}");
            }
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{count} handlers: {rules.FencedCommits} commits with [Fenced], {rules.Rejections} rejected holders.");
        Assert.True(findings.Count == 0, string.Join('\n', findings));

        // These minimums ensure that the rules don't pass vacuously.
        rules.FencedCommits.ShouldBeGreaterThanOrEqualTo(count / 4);
        rules.Rejections.ShouldBeGreaterThanOrEqualTo(count / 5);

        async Task<Finding?> CheckEveryPausePointAsync(Handler handler, Fencing fencing)
        {
            var baselineRun = await runner.RunAsync(handler, new ExecutionMode(Fencing.None));
            return await rules.CheckAsync(baselineRun, handler, fencing, seed: null);
        }
    }
}

[Tier.Unit, Extended]
public sealed class SqliteOracleTests(Databases databases) : OracleTests(databases, Provider.Sqlite, defaultHandlers: 1_000);

/// <summary>Runs the first seeds of <see cref="SqliteOracleTests"/> in CI.</summary>
[Tier.Unit]
public sealed class SqliteOracleSampleTests(Databases databases) : OracleTests(databases, Provider.Sqlite, defaultHandlers: 100);

[Tier.System]
public sealed class PostgreSqlOracleTests(Databases databases) : OracleTests(databases, Provider.PostgreSql, defaultHandlers: 50)
{
    // A command interceptor keeps the fence from combining its statements with the application's commands.
    [Fact]
    [Tier.Campaign]
    public Task Generated_handlers_follow_the_same_rules_with_combined_commands() => CheckHandlersAsync(interceptsCommands: false);
}

[Tier.System]
public sealed class MySqlOracleTests(Databases databases) : OracleTests(databases, Provider.MySqlConnector, defaultHandlers: 50);
