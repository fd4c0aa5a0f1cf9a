using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Acquire and release of free locks. The workers never meet: each has names of its own.</summary>
internal static class FreeLocks
{
    // The speed of a shared machine changes from second to second, so many short turns compare better than a few long ones.
    public const int TurnsInRound = 8;

    // Four times as many as there are hash slots: nearly all of them are used.
    private const int NamesInAll = 65_536;

    /// <summary>Lets the participants take turns, and adds their rates to the measurement.</summary>
    public static async Task<Measurement> CompareAsync(BenchmarkRun run, Measurement measurement, int workers, IReadOnlyList<IParticipant> participants)
    {
        var shares = Enumerable.Range(0, NamesInAll).Select(i => $"order:{i}").Chunk(NamesInAll / workers).Take(workers).ToArray();
        var turn = run.Turn(seconds: 0.1, quickSeconds: 0.01);
        var results = await run.AlternateAsync(TurnsInRound, [.. participants.Select(TurnOf)]);
        foreach (var (participant, turns) in participants.Zip(results))
        {
            measurement.Add(
                participant.Name, turns.Chunk(TurnsInRound).Select(round => round.Average(one => one.PerSecond)), ("bytes", turns.Median(one => one.BytesEach)));
        }

        return measurement;

        Func<Task<LoadResult>> TurnOf(IParticipant participant)
        {
            var work = Array.ConvertAll(shares, share => participant.Prepare(share, areFree: true));
            return () => Load.RunAsync(workers, turn, (worker, clock) => work[worker](clock), run.Stop);
        }
    }
}
