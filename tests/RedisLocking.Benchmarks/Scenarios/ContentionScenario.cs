using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Compares the libraries when many waiters compete for one lock. The other libraries run with both default and short polling intervals.</summary>
internal sealed class ContentionScenario(string name, string summary, IReadOnlyList<LockKind> kinds, IReadOnlyList<string> participants) : IScenario
{
    private const int Waiters = 64;
    private const int Processes = BenchmarkRun.SharedProcesses;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(1);
    private static readonly string[] ClosestCompetitors =
        [RedisLockingParticipant.Title, RedisLockingParticipant.ShortTurnsTitle, DistributedLockParticipant.ShortPausesTitle];

    public static ContentionScenario Mutex { get; } = new("mutex", "waiters acquire one mutex in turn", [LockKind.Mutex], ParticipantSet.WithMutexes);

    public static ContentionScenario Semaphore { get; } =
        new("semaphore", $"waiters acquire one of {ParticipantSet.Permits} permits in turn", [LockKind.Permit], ParticipantSet.WithPermits);

    public static ContentionScenario ReadWrite { get; } =
        new(
            "rw",
            "waiters read one lock, and write one time in four",
            [LockKind.Read, LockKind.Read, LockKind.Read, LockKind.Write],
            ParticipantSet.WithPermits);

    public string Name => name;

    public string Summary => summary;

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(this == Mutex ? 190 : 75);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        var turnDuration = run.GetTurnDuration(seconds: 1, quickSeconds: 0.3);
        var local = new Contention(await run.ConnectSharedWorkersAsync(run.Endpoint), redis, turnDuration);
        string[] allParticipants = [participants[0], RedisLockingParticipant.ShortTurnsTitle, .. participants.Skip(1)];
        int[] waitersByProcess = [.. Enumerable.Repeat(Waiters / Processes, Processes)];
        yield return await MeasureAsync(run, "1 process", allParticipants, local, [Waiters]);
        yield return await MeasureAsync(run, $"{Processes} processes", allParticipants, local, waitersByProcess);

        // This is the worst case for a queue: every handoff crosses processes, whereas in another library the holder reacquires immediately.
        if (this == Mutex)
            yield return await MeasureAsync(run, $"{Processes} processes, 1 waiter each", ClosestCompetitors, local, [.. Enumerable.Repeat(1, Processes)]);

        if (run.Network is null)
            yield break;
        var remote = new Contention(await run.ConnectSharedWorkersAsync(run.Network.Endpoint), redis, turnDuration);
        yield return await MeasureAsync(run, $"{Processes} processes, network, work", allParticipants, remote, waitersByProcess, Work);
        if (this != Mutex)
            yield break;
        yield return await MeasureAsync(run, $"{Processes} processes, network, 10 ms of work", ClosestCompetitors, remote, waitersByProcess, 10 * Work);
        yield return await MeasureAsync(run, "16 waiters against 1, network, work", ClosestCompetitors, remote, [16, 1], Work);
    }

    private async Task<Measurement> MeasureAsync(
        BenchmarkRun run, string title, string[] compared, Contention contention, int[] waiters, TimeSpan work = default)
    {
        var rounds = await run.AlternateAsync([.. compared.Select(CreateTurn)]);
        var measurement = new Measurement(Name, title, "grants/s");
        foreach (var (participant, results) in compared.Zip(rounds))
            measurement.Add(participant, results.Select(result => result.PerSecond), [.. GetDetails(results, waiters)]);
        return measurement;

        Func<Task<ContentionResult>> CreateTurn(string participant) => () => contention.RunAsync(participant, kinds, waiters, work);
    }

    private IEnumerable<(string Name, double Value)> GetDetails(IReadOnlyList<ContentionResult> results, int[] waiters)
    {
        yield return ("p50 ms", results.Median(result => result.Waits.GetPercentileMicroseconds(0.5)) / 1000);
        yield return ("longest ms", results.Max(result => result.MaxWait).TotalMilliseconds);
        if (kinds.Contains(LockKind.Write))
            yield return ("of a writer", results.Max(result => result.MaxWriterWait).TotalMilliseconds);
        var hasManyWaitersAgainstOne = waiters is [> 1, 1];
        if (hasManyWaitersAgainstOne)
            yield return ("of the one", results.Max(result => result.MaxWaitInLastProcess).TotalMilliseconds);
        yield return ("commands", results.Median(result => result.Commands));
        var holds = results.SelectMany(result => result.Holds).ToArray();
        if (holds.Length > 0)
            yield return ("work ms", holds.Median(hold => Stopwatch.GetElapsedTime(hold.From, hold.Until).TotalMilliseconds));
    }
}
