using RedisLocking.TestSupport;

namespace RedisLocking.Simulation.Tests;

/// <summary>Tests the engine with seeded event orders and faults. <c>tests/run.sh simulate</c> runs additional seeds.</summary>
[Tier.Unit]
public sealed class SimulationTests
{
    [Fact]
    [Tier.System, Extended]
    public Task Every_seed_satisfies_the_invariants() => AssertFirstSeedsPassAsync(count: 10_000);

    [Fact]
    [Tier.System]
    public Task Sample_of_seeds_satisfies_the_invariants() => AssertFirstSeedsPassAsync(count: 2_000);

    [Theory]
    [Tier.System, CpuIntensive]
    [InlineData("13880")] // A handoff message arrives during shutdown, while the holder is still working.
    [InlineData("109883")] // The reply to an extended call reports a holder that has long since released the lock.
    [InlineData("114863")] // A request times out between the end of an overload and its next poll.
    [InlineData("147403")] // An overdue request for a permit outlasts multiple coordinators during an overload.
    [InlineData("262436")] // A request resumes after a long pause and is rejected before its lease's timer fires.
    [InlineData("338561")] // A handoff message arrives while its provider closes.
    [InlineData("358279")] // The split votes of a quorum use up the operation deadline, although no server has failed.
    [InlineData("434333")] // A reply that grants the lock arrives while its provider closes.
    [InlineData("458937")] // A join arrives during a hold-off, after its leave.
    [InlineData("664607")] // A permit that Redis has lost is passed during its turn, after LocalPassBudget has elapsed.
    [InlineData("751969")] // A promoted replica has the reader, but not its upgrade.
    public async Task Seed_with_a_rare_race_satisfies_the_invariants(string seed) =>
        (await GetOutputAsync("play", seed, "1", "40")).Trim().ShouldBe("1 passed, 0 failed");

    [Fact]
    [Tier.System]
    public async Task Seed_reproduces_its_run_in_another_process_and_after_other_seeds()
    {
        var fullTrace = await GetOutputAsync("trace", "1", "200");
        var laterSeedsTrace = await GetOutputAsync("trace", "51", "150");

        laterSeedsTrace.ShouldStartWith("Seed 51:");
        fullTrace.EndsWith(laterSeedsTrace, StringComparison.Ordinal).ShouldBeTrue();
    }

    [Fact]
    [Tier.System]
    public async Task Seeds_cover_every_script_fault_and_outcome()
    {
        var trace = await GetOutputAsync("trace", "1", "500");

        string[] families = ["Mutexes", "Permits"];
        string[] operations = ["acquire", "ask", "stay", "renew", "extend", "release", "leave"];
        string[] expected =
        [
            .. families.SelectMany(family => operations.Select(operation => $"runs {family}/{operation}")),
            "runs Permits/downgrade", "runs MultiLocks/acquire", "runs Quorum/writeback", "runs Quorum/minhold", "runs Quorum/admit", "runs DELIFEQ",
            "runs Idempotency/acquire", "runs Idempotency/begin", "runs Idempotency/keep",
            "receives 'v1", "receives 'alert", "receives 'ends", "HELDOFF", "OOM", "NOREPLICAS", "NOSCRIPT",
            "it was not sent", "the connection broke", "did not respond in time", "cannot reach", "pauses", "crashes", "exits", "closes its session",
            "evicts locks:{order:1}\n", "evicts locks:{order:1}:queue", "fails over", "is flushed",
            "has an Overload", "for an attribute", "as an upgrade", "in a session", "acquires the lock", "gets a conflict", "is canceled",
            "gets LockUnavailableException", "releases its lost lease", "returns False",
        ];
        expected.Where(words => !trace.Contains(words, StringComparison.Ordinal)).ShouldBeEmpty();
    }

    [Fact]
    public void Coordinator_assertions_are_enabled_in_tests() => (AppContext.TryGetSwitch("RedisLocking.Asserts", out var isOn) && isOn).ShouldBeTrue();

    private static async Task AssertFirstSeedsPassAsync(int count)
    {
        var output = await GetOutputAsync("play", "1", $"{count}", "40");

        output.Trim().ShouldBe($"{count} passed, 0 failed", output);
    }

    private static async Task<string> GetOutputAsync(params string[] arguments)
    {
        var command = new Command("dotnet", [typeof(SeedRunner).Assembly.Location, .. arguments]) { Timeout = Timeout.InfiniteTimeSpan };

        // The test runner turns off optimizations that an application has. The seeds run long enough to test the optimized code.
        command.Environment["DOTNET_TieredPGO"] = null;
        command.Environment["DOTNET_TC_CallCountThreshold"] = null;

        var result = await command.RunAsync();
        return result.ExitCode == 0 ? result.Output : result.Output + result.Errors;
    }
}
