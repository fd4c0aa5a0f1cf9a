using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Acquire and release of free locks on one connection.</summary>
internal sealed class PairScenario : IScenario
{
    private static readonly int[] UsualWorkers = [1, 64, 256];

    public string Name => "pair";

    public string Summary => "acquire and release free locks";

    public TimeSpan Takes => TimeSpan.FromSeconds(80);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.Provide(run.KeyPrefix);
        using var waiting = await ParticipantSet.OpenAsync(redis, locks, run.KeyPrefix);

        IParticipant[] participants =
            [.. waiting.All, new LockTakeParticipant(redis.Database, run.KeyPrefix), new RawTokenParticipant(await RawLock.LoadAsync(redis), run.KeyPrefix)];
        await foreach (var measurement in FreeLocks.CompareAsync(run, Name, participants, UsualWorkers))
            yield return measurement;
    }
}
