using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Acquire and release of free locks. The workers never meet: each has names of its own.</summary>
internal static class FreeLocks
{
    // Four times as many as there are hash slots: nearly all of them are used.
    private const int NamesInAll = 65_536;

    // The speed of a shared machine changes from second to second, so many short turns compare better than a few long ones.
    private const int TurnsPerRound = 10;

    /// <summary>Lets the participants take turns, with each number of workers.</summary>
    public static async IAsyncEnumerable<Measurement> CompareAsync(BenchmarkRun run, string scenario, IReadOnlyList<IParticipant> participants, int[] usualWorkers)
    {
        var names = Enumerable.Range(0, NamesInAll).Select(i => $"order:{i}").ToArray();
        foreach (var workers in run.Options.Workers ?? usualWorkers)
        {
            var shares = names.Chunk(NamesInAll / workers).Take(workers).ToArray();
            var turn = run.Turn(seconds: 0.1, quickSeconds: 0.01);
            var rounds = await Rounds.AlternateAsync(run.Options.Rounds * TurnsPerRound, run.Stop, [.. participants.Select(TurnOf)]);

            var measurement = new Measurement(scenario, workers == 1 ? "1 worker" : $"{workers} workers", "pairs/s");
            foreach (var (participant, results) in participants.Zip(rounds))
                measurement.Add(participant.Name, results);
            yield return measurement;

            Func<Task<LoadResult>> TurnOf(IParticipant participant)
            {
                var work = Array.ConvertAll(shares, share => participant.Prepare(share, areFree: true));
                return () => Load.RunAsync(workers, turn, (worker, clock) => work[worker](clock), run.Stop);
            }
        }
    }
}
