using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures the cost of renewing 100,000 held leases, and checks that none is lost. It compares individual leases, a timer and task per lock,
/// and leases in one session. Each runs sequentially in a new process.
/// </summary>
internal sealed class HeldScenario : IScenario
{
    private const int Leases = 100_000;

    // A third of the 30-second TTL, so every lease is renewed once per window.
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    public string Name => "held";

    public string Summary => "hold 100,000 locks";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(120);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var windows = run.Options.Quick ? 1 : Math.Max(3, run.Options.Rounds - 1);
        var ours = await HoldAsync(run, Holding.Leases, windows);
        var baseline = await HoldAsync(run, Holding.TimerPerLease, windows);
        var session = await HoldAsync(run, Holding.Session, windows);
        var seconds = windows * Window.TotalSeconds;

        yield return new Measurement(Name, $"{Leases:N0} locks for {seconds} s", "share of a core")
            .Add(RedisLockingParticipant.Title, ours.CpuShares, GetDetails(ours, seconds))
            .Add("a timer for each lock", baseline.CpuShares, GetDetails(baseline, seconds))
            .Add("RedisLocking, one session", session.CpuShares, GetDetails(session, seconds));
    }

    private static (string Name, double Value)[] GetDetails(HoldReply reply, double seconds) =>
    [
        ("bytes", reply.BytesPerLease),
        ("timers", reply.Timers),
        ("renewal calls/s", reply.ScriptCalls / seconds),
        ("commands/s", reply.Commands / seconds),
        ("lost", reply.Lost),
    ];

    private static async Task<HoldReply> HoldAsync(BenchmarkRun run, Holding holding, int windows)
    {
        run.Stop.ThrowIfCancellationRequested();
        await using var workers = await run.StartWorkersAsync(1);
        return await workers[0].SendAsync<HoldReply>(new HoldRequest(holding, Leases, windows, Window), expectedDuration: windows * Window);
    }
}
