using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures workers in multiple processes that acquire random pairs of locks sequentially, with and without deadlock detection.</summary>
internal sealed class DeadlockScenario : IScenario
{
    private const int Processes = 4;
    private const int TasksEach = 8;
    private const int Locks = 64;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(1);

    public string Name => "deadlock";

    public string Summary => "acquire random pairs of locks one by one, with and without detection";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(190);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var earlySearch = new DeadlockOptions { SearchAfter = TimeSpan.FromMilliseconds(100), QuickVictim = true };
        (string, DeadlockOptions)[] compared =
        [
            ("QuickVictim = true", new() { QuickVictim = true }),
            ("QuickVictim, SearchAfter = 100 ms", earlySearch),
            ("Detect = false", new() { Detect = false }),
        ];
        var length = run.GetTurnDuration(seconds: 60, quickSeconds: 3);
        var maxWait = run.GetTurnDuration(seconds: 30, quickSeconds: 3);
        await using var workers = await run.StartWorkersAsync(Processes);

        // Warm up the worker processes. The results of this turn are discarded.
        await TakeTurnAsync(workers, earlySearch, length: WarmUp, wait: WarmUp);

        var measurement = new Measurement(Name, $"{Processes * TasksEach} workers, {Processes} processes, {Locks} locks", "pairs/s");
        foreach (var (name, options) in compared)
        {
            var replies = await TakeTurnAsync(workers, options, length, maxWait);
            RecordedWait[] waits = [.. replies.SelectMany(reply => reply.Waits)];
            var cycles = WaitCycles.Find(waits);
            measurement.Add(
                name,
                [replies.Sum(reply => reply.CompletedPairs) / length.TotalSeconds],
                ("cycles", cycles.Durations.Count),
                ("longest cycle ms", cycles.Durations.DefaultIfEmpty().Max().TotalMilliseconds),
                ("cycles without exactly one victim", cycles.CyclesWithoutOneVictim),
                ("victims outside cycles", cycles.VictimsOutsideCycles),
                ("timeouts", waits.Count(wait => wait.Outcome == WaitOutcome.TimedOut)));
        }

        yield return measurement;
    }

    private static Task<DeadlockReply[]> TakeTurnAsync(WorkerPool workers, DeadlockOptions options, TimeSpan length, TimeSpan wait)
    {
        var startAt = SharedStart.GetStartTimestamp();
        return workers.SendToAllAsync<DeadlockReply>(
            _ => new DeadlockRequest(options, Locks, TasksEach, wait, startAt, length), expectedDuration: length + wait);
    }
}
