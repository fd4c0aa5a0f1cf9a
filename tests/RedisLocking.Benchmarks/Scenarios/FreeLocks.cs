using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures acquiring and releasing uncontended locks. Each worker uses its own names.</summary>
internal static class FreeLocks
{
    // The speed of a shared machine varies by the second, so many short turns give a fairer comparison than a few long ones.
    public const int TurnsInRound = 8;

    // Four times the number of hash slots, so that nearly all slots are used.
    private const int TotalNames = 65_536;

    /// <summary>Runs the participants in alternating turns, and adds their rates to the measurement.</summary>
    public static async Task<Measurement> CompareAsync(
        BenchmarkRun run, Measurement measurement, int workers, IReadOnlyList<IParticipant> participants, string[]? lockNames = null)
    {
        lockNames ??= [.. Enumerable.Range(0, TotalNames).Select(i => $"order:{i}")];
        var namesByWorker = lockNames.Chunk(lockNames.Length / workers).Take(workers).ToArray();
        var turnDuration = run.GetTurnDuration(seconds: 0.1, quickSeconds: 0.01);
        var results = await run.AlternateAsync(TurnsInRound, [.. participants.Select(CreateTurn)]);
        foreach (var (participant, turns) in participants.Zip(results))
        {
            measurement.Add(
                participant.Name,
                turns.Chunk(TurnsInRound).Select(round => round.Average(result => result.PerSecond)),
                ("bytes", turns.Median(result => result.BytesEach)));
        }

        return measurement;

        Func<Task<LoadResult>> CreateTurn(IParticipant participant)
        {
            var work = Array.ConvertAll(namesByWorker, names => participant.CreateWorker(names, areFree: true));
            return () => Load.RunAsync(workers, turnDuration, (worker, clock) => work[worker](clock), run.Stop);
        }
    }
}
