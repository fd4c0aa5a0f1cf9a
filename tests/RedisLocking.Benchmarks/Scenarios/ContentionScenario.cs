using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Waiters take one lock of some kind in turn, beside the same kind of the peers, with their default pauses and with short ones.</summary>
internal sealed class ContentionScenario(string name, string summary, IReadOnlyList<LockKind> kinds, IReadOnlyList<string> participants) : IScenario
{
    private const int Waiters = 64;
    private const int Processes = BenchmarkRun.SharedProcesses;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(1);

    public static ContentionScenario Mutex { get; } = new("mutex", "waiters take one mutex in turn", [LockKind.Mutex], ParticipantSet.WithMutexes);

    public static ContentionScenario Semaphore { get; } =
        new("semaphore", $"waiters take one of {ParticipantSet.Permits} permits in turn", [LockKind.Permit], ParticipantSet.WithPermits);

    public static ContentionScenario ReadWrite { get; } =
        new("rw", "waiters read one lock, and write one time in four", [LockKind.Read, LockKind.Read, LockKind.Read, LockKind.Write], ParticipantSet.WithPermits);

    public string Name => name;

    public string Summary => summary;

    public TimeSpan Takes => TimeSpan.FromSeconds(this == Mutex ? 120 : 55);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        var turn = run.Turn(seconds: 1, quickSeconds: 0.3);
        var near = new Contention(await run.ConnectSharedWorkersAsync(run.Endpoint), redis, turn);
        yield return await MeasureAsync(run, "1 process", participants, participant => near.RunAsync(participant, kinds, Waiters, processes: 1));
        yield return await MeasureAsync(run, $"{Processes} processes", participants, participant => near.RunAsync(participant, kinds, Waiters, Processes));

        // The worst case for a queue: each grant goes to another process, while a peer's holder takes the lock again at once.
        if (this == Mutex)
        {
            yield return await MeasureAsync(
                run,
                $"{Processes} processes, 1 waiter each",
                [RedisLockingParticipant.Title, DistributedLockParticipant.ShortPausesTitle],
                participant => near.RunAsync(participant, kinds, waiters: Processes, Processes));
        }

        if (run.Network is null)
            yield break;
        var far = new Contention(await run.ConnectSharedWorkersAsync(run.Network.Endpoint), redis, turn);
        yield return await MeasureAsync(
            run, $"{Processes} processes, network, work", participants, participant => far.RunAsync(participant, kinds, Waiters, Processes, Work));
    }

    private async Task<Measurement> MeasureAsync(BenchmarkRun run, string title, IReadOnlyList<string> compared, Func<string, Task<ContentionResult>> takeTurn)
    {
        var rounds = await run.AlternateAsync([.. compared.Select(participant => (Func<Task<ContentionResult>>)(() => takeTurn(participant)))]);
        var measurement = new Measurement(Name, title, "grants/s");
        foreach (var (participant, results) in compared.Zip(rounds))
            measurement.Add(participant, results.Select(result => result.PerSecond), [.. Details(results)]);
        return measurement;
    }

    private IEnumerable<(string Name, double Value)> Details(IReadOnlyList<ContentionResult> results)
    {
        yield return ("p50 ms", results.Median(result => result.Waits.Microseconds(0.5)) / 1000);
        yield return ("longest ms", results.Max(result => result.LongestWait).TotalMilliseconds);
        if (kinds.Contains(LockKind.Write))
            yield return ("of a writer", results.Max(result => result.LongestWriterWait).TotalMilliseconds);
        yield return ("commands", results.Median(result => result.Commands));
        if (results.SelectMany(result => result.Holds).ToArray() is { Length: > 0 } holds)
            yield return ("work ms", holds.Median(hold => Stopwatch.GetElapsedTime(hold.From, hold.Until).TotalMilliseconds));
    }
}
