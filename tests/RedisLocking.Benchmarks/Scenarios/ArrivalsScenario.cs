using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures the wait for one mutex when independent callers arrive at random times, as the requests of a web application do.</summary>
internal sealed class ArrivalsScenario : IScenario
{
    private const int Processes = 8;

    private static readonly int[] UtilizationPercentages = [50, 75];
    private static readonly TimeSpan MinHoldTime = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxHoldTime = TimeSpan.FromMilliseconds(15);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);

    // All processes compile the same code, and they share the cores.
    private static readonly TimeSpan MaxWarmUp = TimeSpan.FromSeconds(60);

    public string Name => "arrivals";

    public string Summary => "callers request one mutex at random times";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(250);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var workers = await run.StartWorkersAsync(Processes, run.Network?.Endpoint);
        await WarmUpAsync(run, workers);
        foreach (var percentage in UtilizationPercentages)
            yield return await MeasureAsync(run, workers, percentage);
    }

    // Each process receives only a few arrivals per second, which would take minutes to trigger the optimizing JIT compiler. Callers in a loop are faster.
    private static async Task WarmUpAsync(BenchmarkRun run, WorkerPool workers)
    {
        await using var redis = await run.ConnectAsync();
        var contention = new Contention(workers, redis, run.GetTurnDuration(seconds: 1, quickSeconds: 0.3));
        int[] waiters = [.. Enumerable.Repeat(2, Processes)];
        await run.WarmUpAsync(MaxWarmUp, [.. ParticipantSet.WithMutexes.Select(CreateTurn)]);

        Func<Task<ContentionResult>> CreateTurn(string participant) => () => contention.RunAsync(participant, [LockKind.Mutex], waiters);
    }

    private async Task<Measurement> MeasureAsync(BenchmarkRun run, WorkerPool workers, int percentage)
    {
        var turnDuration = run.GetTurnDuration(seconds: 4, quickSeconds: 0.3);
        var rounds = await run.AlternateWithoutWarmUpAsync(turnsInRound: 1, [.. ParticipantSet.WithMutexes.Select(CreateTurn)]);
        var measurement = new Measurement(Name, $"{percentage}% utilization", "p99 ms");
        foreach (var (participant, turns) in ParticipantSet.WithMutexes.Zip(rounds))
        {
            measurement.Add(
                participant,
                turns.Select(turn => turn.Waits.GetPercentileMicroseconds(0.99) / 1000),
                ("p50 ms", turns.Median(turn => turn.Waits.GetPercentileMicroseconds(0.5)) / 1000),
                ("timeouts", turns.Sum(turn => turn.Timeouts)),
                ("callers", turns.Sum(turn => turn.Waits.Count)));
        }

        return measurement;

        // All participants use the same seed, so they receive the same arrivals in each round.
        Func<Task<TurnResult>> CreateTurn(string participant)
        {
            var random = new Random(Seed: percentage);
            return () => RunTurnAsync(workers, participant, CreateArrivals(random, percentage / 100.0, turnDuration));
        }
    }

    /// <summary>Returns the arrivals of each process. Their number is fixed, so that each turn has nearly the specified utilization.</summary>
    private static ILookup<int, Arrival> CreateArrivals(Random random, double utilization, TimeSpan turnDuration)
    {
        var meanHoldTime = (MinHoldTime + MaxHoldTime) / 2;
        var arrivals = new Arrival[(int)(utilization * turnDuration / meanHoldTime)];
        var startAt = SharedStart.GetStartTimestamp();
        for (var index = 0; index < arrivals.Length; index++)
        {
            var arrivesAt = SharedStart.Add(startAt, random.NextDouble() * turnDuration);
            var holdTime = MinHoldTime + (random.NextDouble() * (MaxHoldTime - MinHoldTime));
            arrivals[index] = new Arrival(arrivesAt, holdTime);
        }

        return arrivals.OrderBy(arrival => arrival.At).ToLookup(_ => random.Next(Processes));
    }

    private static async Task<TurnResult> RunTurnAsync(WorkerPool workers, string participant, ILookup<int, Arrival> arrivals)
    {
        var lockName = $"arrivals:{Guid.NewGuid():N}";
        var replies = await workers.SendToAllAsync<ArrivalsReply>(process => new ArrivalsRequest(lockName, participant, [.. arrivals[process]], WaitTimeout));
        RecordedHold[] holds = [.. replies.SelectMany(reply => reply.Holds)];
        Contention.CheckExclusion(participant, holds);

        var waits = new LatencyHistogram();
        foreach (var wait in replies.SelectMany(reply => reply.Waits))
            waits.Add(wait);
        return new TurnResult(waits, Timeouts: waits.Count - holds.Length);
    }

    private sealed record TurnResult(LatencyHistogram Waits, long Timeouts);
}
