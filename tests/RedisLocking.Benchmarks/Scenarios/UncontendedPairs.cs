using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Compares acquiring and releasing uncontended locks with the raw commands. Each worker uses its own names.</summary>
internal sealed class UncontendedPairs(BenchmarkRun run, RedisLockProvider locks, RawLock raw, string scenario)
{
    private const int NamesEach = 256;

    /// <summary>Measures one case, with this library and the raw commands in alternating turns.</summary>
    /// <param name="title">The name of the case.</param>
    /// <param name="workers">The number of concurrent workers.</param>
    /// <param name="createLock">Creates a lock from the provider, the worker's index and a name.</param>
    /// <param name="rawPairs">The number of raw acquire and release pairs that correspond to one operation.</param>
    public async Task<Measurement> MeasureAsync(string title, int workers, Func<RedisLockProvider, int, string, IDistributedLock> createLock, int rawPairs = 1)
    {
        var turnDuration = run.GetTurnDuration(seconds: 0.4, quickSeconds: 0.1);
        var rounds = await run.AlternateAsync(
            () => Load.RunAsync(
                workers,
                turnDuration,
                (worker, clock) => RunWorkerAsync(name => createLock(locks, worker, name), $"{scenario}:{worker}", clock),
                run.Stop),
            () => Load.RunAsync(workers, turnDuration, (worker, clock) => RunRawWorkerAsync(worker, rawPairs, clock), run.Stop));
        return new Measurement(scenario, title, "pairs/s")
            .Add(RedisLockingParticipant.Title, rounds[0])
            .Add(rawPairs == 1 ? RawParticipant.Title : $"{RawParticipant.Title}, {rawPairs} pairs", rounds[1]);
    }

    /// <summary>Acquires and releases locks until the clock stops, and returns the number of pairs.</summary>
    public static async Task<long> RunWorkerAsync(Func<string, IDistributedLock> createLock, string prefix, TurnClock clock)
    {
        var names = Enumerable.Range(0, NamesEach).Select(index => $"{prefix}:{index}").ToArray();
        var pairs = 0L;
        while (clock.IsRunning)
        {
            var lease = await createLock(names[(int)(pairs % NamesEach)]).TryAcquireAsync(TimeSpan.Zero);
            var wasReleased = lease is not null && await lease.ReleaseAsync();
            if (!wasReleased)
                throw new InvalidOperationException("A benchmark lock was unexpectedly held or lost.");
            pairs++;
        }

        return pairs;
    }

    private async Task<long> RunRawWorkerAsync(int worker, int rawPairs, TurnClock clock)
    {
        var keys = Enumerable.Range(0, NamesEach).Select(index => (RedisKey)$"{run.KeyPrefix}:raw:{{{scenario}:{worker}:{index}}}").ToArray();
        var pairs = 0L;
        while (clock.IsRunning)
        {
            for (var rawPair = 0; rawPair < rawPairs; rawPair++)
            {
                var key = keys[(int)(((pairs * rawPairs) + rawPair) % NamesEach)];
                var id = raw.NextId();
                if (!await raw.TryAcquireAsync(key, id))
                    throw new InvalidOperationException($"The benchmark key {key} is already locked.");
                await raw.ReleaseAsync(key, id);
            }

            pairs++;
        }

        return pairs;
    }
}
