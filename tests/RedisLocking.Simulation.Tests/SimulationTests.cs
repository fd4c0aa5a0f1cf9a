using System.Globalization;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests;

/// <summary>The engine under seeded orders and faults. <c>tests/simulate.sh</c> sets the variables for other seeds.</summary>
public sealed class SimulationTests
{
    [Fact]
    public Task Every_seed_keeps_the_promises() => Task.Run(() =>
    {
        var first = Variable("SIMULATION_FIRST") ?? 1;
        foreach (var seed in Enumerable.Range(first, Variable("SIMULATION_SEEDS") ?? 10_000))
        {
            if (new Run(seed, traces: false).Play() is not null)
                Assert.Fail(Report(seed, lines: Variable("SIMULATION_LINES") ?? 40));
        }
    });

    [Fact]
    public Task A_seed_repeats_its_run() => Task.Run(() =>
    {
        foreach (var seed in Enumerable.Range(1, 100))
            TraceOf(seed).SequenceEqual(TraceOf(seed)).ShouldBeTrue($"seed {seed}");
    });

    [Fact]
    public Task The_seeds_reach_every_script_fault_and_outcome() => Task.Run(() =>
    {
        var trace = Enumerable.Range(1, 200).SelectMany(TraceOf).ToList();

        string[] expected =
        [
            "runs acquire", "runs join", "runs ask", "runs stay", "runs renew", "runs extend", "runs release", "runs leave", "hears of the hand-off", "hears an alert",
            "it was not sent", "the connection broke", "no answer in time", "has no network", "pauses", "crashes", "closes", "evicts the lock", "evicts the queue",
            "has the lock", "gets a conflict", "is cancelled", "finds the lock unavailable", "releases its lost lease",
        ];
        expected.Where(words => !trace.Exists(line => line.Contains(words, StringComparison.Ordinal))).ShouldBeEmpty();
    });

    [Fact]
    public void The_coordinator_asserts_in_tests() => (AppContext.TryGetSwitch("RedisLocking.Asserts", out var isOn) && isOn).ShouldBeTrue();

    private static IReadOnlyList<string> TraceOf(int seed)
    {
        var run = new Run(seed, traces: true);
        run.Play();
        return run.Timeline.Lines;
    }

    private static string Report(int seed, int lines)
    {
        var run = new Run(seed, traces: true);
        var broken = run.Play() ?? "the seed does not repeat its failure";
        return $"""
            Seed {seed} breaks a promise: {broken}
            Repeat it with: tests/simulate.sh --first {seed} --seeds 1
            {run.Scenario}
            {string.Join('\n', run.Timeline.Lines.TakeLast(lines))}
            """;
    }

    private static int? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
