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
    private static readonly string[] Setups = [RedisLockingParticipant.Title, RedisLockingParticipant.KeyedTitle, RedisLockingParticipant.DirectTitle];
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

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(this == Mutex ? 220 : 75);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        var turnDuration = run.GetTurnDuration(seconds: 1, quickSeconds: 0.3);
        var cases = GetCases(run).Where(contentionCase => run.Options.IncludesCase(contentionCase.Title));
        foreach (var endpointCases in cases.GroupBy(contentionCase => contentionCase.Endpoint))
        {
            var contention = new Contention(await run.ConnectSharedWorkersAsync(endpointCases.Key), redis, turnDuration);
            foreach (var contentionCase in endpointCases)
                yield return await MeasureAsync(run, contention, contentionCase);
        }
    }

    private IEnumerable<ContentionCase> GetCases(BenchmarkRun run)
    {
        string[] allParticipants = [participants[0], RedisLockingParticipant.ShortTurnsTitle, .. participants.Skip(1)];
        int[] waitersByProcess = [.. Enumerable.Repeat(Waiters / Processes, Processes)];
        yield return new("1 process", allParticipants, run.Endpoint, [Waiters]);
        yield return new($"{Processes} processes", allParticipants, run.Endpoint, waitersByProcess);

        // This is the worst case for a queue: every handoff crosses processes, whereas in another library the holder reacquires immediately.
        if (this == Mutex)
            yield return new($"{Processes} processes, 1 waiter each", ClosestCompetitors, run.Endpoint, [.. Enumerable.Repeat(1, Processes)]);

        if (run.Network?.Endpoint is not { } remote)
            yield break;
        yield return new($"{Processes} processes, network, work", allParticipants, remote, waitersByProcess, Work);
        if (this != Mutex)
            yield break;
        yield return new($"{Processes} processes, network, work, setups", Setups, remote, waitersByProcess, Work);
        yield return new($"{Processes} processes, network, 10 ms of work", ClosestCompetitors, remote, waitersByProcess, 10 * Work);
        yield return new("16 waiters against 1, network, work", ClosestCompetitors, remote, [16, 1], Work);
    }

    private async Task<Measurement> MeasureAsync(BenchmarkRun run, Contention contention, ContentionCase contentionCase)
    {
        var (title, compared, _, waiters, work) = contentionCase;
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
            yield return ("longest writer ms", results.Max(result => result.MaxWriterWait).TotalMilliseconds);
        var hasManyWaitersAgainstOne = waiters is [> 1, 1];
        if (hasManyWaitersAgainstOne)
            yield return ("single waiter ms", results.Max(result => result.MaxWaitInLastProcess).TotalMilliseconds);
        yield return ("commands", results.Median(result => result.Commands));
        yield return ("scripts", results.Median(result => result.Scripts));
        var holds = results.SelectMany(result => result.Holds).ToArray();
        if (holds.Length > 0)
            yield return ("work ms", holds.Median(hold => Stopwatch.GetElapsedTime(hold.From, hold.Until).TotalMilliseconds));
    }

    private sealed record ContentionCase(string Title, string[] Participants, string Endpoint, int[] WaitersByProcess, TimeSpan HoldTime = default);
}
