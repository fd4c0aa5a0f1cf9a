using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures quorum locks on five servers. It compares them with one server, two failed servers with none, and waiters in eight processes with
/// polling a single server.
/// </summary>
internal sealed class QuorumScenario : IScenario
{
    private const int Processes = 8;

    public string Name => "quorum";

    public string Summary => "locks on five servers";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(60);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var singleServer = redis.CreateProvider(run.KeyPrefix);
        await using var healthy = await FiveServers.StartAsync();
        foreach (var workers in (int[])[1, 64])
            yield return await CompareAsync(run, workers, ("five servers", healthy.Locks), ("one server", singleServer));

        await using (var degraded = await FiveServers.StartAsync())
        {
            await degraded.KillTwoAsync();
            foreach (var workers in (int[])[1, 64])
                yield return await CompareAsync(run, workers, ("two of five killed", degraded.Locks), ("five servers", healthy.Locks));
        }

        await using var processes = await run.StartWorkersAsync(Processes, quorum: healthy.Endpoints);
        int[] waiters = [.. Enumerable.Repeat(64 / Processes, Processes)];
        var contention = new Contention(processes, redis, run.GetTurnDuration(seconds: 0.8, quickSeconds: 0.3));
        var rounds = await run.AlternateAsync(
            () => contention.RunAsync(RedisLockingParticipant.Title, [LockKind.Mutex], waiters),
            () => contention.RunAsync(RawParticipant.Title, [LockKind.Mutex], waiters));
        yield return new Measurement(Name, "64 waiters, 8 processes", "grants/s")
            .Add("five servers", rounds[0].Select(turn => turn.PerSecond), GetWaitPercentiles(rounds[0]))
            .Add("raw commands on one server", rounds[1].Select(turn => turn.PerSecond), GetWaitPercentiles(rounds[1]));
    }

    private static (string Name, double Value)[] GetWaitPercentiles(IReadOnlyList<ContentionResult> turns) =>
    [
        ("p50 µs", turns.Median(turn => turn.Waits.GetPercentileMicroseconds(0.5))),
        ("p99 µs", turns.Median(turn => turn.Waits.GetPercentileMicroseconds(0.99))),
    ];

    // Measures the latency of one acquire and release pair at the specified concurrency.
    private async Task<Measurement> CompareAsync(
        BenchmarkRun run, int workers, (string Title, ILockProvider Locks) first, (string Title, ILockProvider Locks) second)
    {
        var rounds = await run.AlternateAsync(() => RunTurnAsync(run, workers, first.Locks), () => RunTurnAsync(run, workers, second.Locks));
        return new Measurement(Name, workers == 1 ? "1 worker" : $"{workers} workers", "µs for each pair")
            .Add(first.Title, rounds[0].Select(turn => GetMicrosecondsPerPair(turn, workers)), ("bytes", rounds[0].Median(turn => turn.BytesEach)))
            .Add(second.Title, rounds[1].Select(turn => GetMicrosecondsPerPair(turn, workers)), ("bytes", rounds[1].Median(turn => turn.BytesEach)));
    }

    private static Task<LoadResult> RunTurnAsync(BenchmarkRun run, int workers, ILockProvider locks) => Load.RunAsync(
        workers,
        run.GetTurnDuration(seconds: 0.4, quickSeconds: 0.1),
        (worker, clock) => UncontendedPairs.RunWorkerAsync(name => locks.Mutex(name), $"quorum:{worker}", clock),
        run.Stop);

    private static double GetMicrosecondsPerPair(LoadResult turn, int workers) => workers * 1e6 / turn.PerSecond;
}
