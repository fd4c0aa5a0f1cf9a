using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures acquiring and releasing free locks on one connection: mutexes, permits and read locks, and then mutexes with network latency.</summary>
internal sealed class PairScenario : IScenario
{
    private static readonly int[] DefaultWorkers = [1, 64];

    public string Name => "pair";

    public string Summary => "acquire and release free locks";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(130);

    public IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run) =>
        run.Network is null ? RunLocalAsync(run) : RunLocalAsync(run).Concat(RunWithLatencyAsync(run, run.Network));

    private async IAsyncEnumerable<Measurement> RunLocalAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.CreateProvider(run.KeyPrefix);
        await using var set = await ParticipantSet.OpenAsync(redis, locks, run.KeyPrefix);
        using var redLockAdapter = new DistributedLockFactory(locks);
        (string Title, IParticipant[] Participants)[] cases =
        [
            ("mutex",
            [
                set.Get(RedisLockingParticipant.Title), set.Get(DistributedLockParticipant.Title), set.Get(RedLockParticipant.Title),
                set.Get(RawParticipant.Title), new RawTokenParticipant(await RawLock.LoadAsync(redis), run.KeyPrefix),
                new DistributedLockAdapterParticipant(new DistributedSynchronizationProvider(locks)), new RedLockAdapterParticipant(redLockAdapter),
            ]),
            ("permit", [set.Get(RedisLockingParticipant.Title, LockKind.Permit), set.Get(DistributedLockParticipant.Title, LockKind.Permit)]),
            ("reader", [set.Get(RedisLockingParticipant.Title, LockKind.Read), set.Get(DistributedLockParticipant.Title, LockKind.Read)]),
        ];
        foreach (var (title, participants) in cases)
        {
            await foreach (var measurement in CompareAsync(run, title, participants))
                yield return measurement;
        }
    }

    private async IAsyncEnumerable<Measurement> RunWithLatencyAsync(BenchmarkRun run, LatencyProxy network)
    {
        await using var redis = await RedisClient.OpenAsync(network.Endpoint);
        await using var locks = redis.CreateProvider(run.KeyPrefix);
        await using var inBackground = redis.CreateProvider(run.KeyPrefix, configure: options => options.ReleaseInBackground = true);
        await using var set = await ParticipantSet.OpenAsync(redis, locks, run.KeyPrefix);
        IParticipant[] participants =
        [
            new RedisLockingParticipant(inBackground) { Name = "ReleaseInBackground" },
            set.Get(RedisLockingParticipant.Title), set.Get(DistributedLockParticipant.Title), set.Get(RedLockParticipant.Title),
            new UnawaitedReleaseParticipant(redis.Database, run.KeyPrefix),
        ];
        await foreach (var measurement in CompareAsync(run, "mutex, network", participants))
            yield return measurement;
    }

    private async IAsyncEnumerable<Measurement> CompareAsync(BenchmarkRun run, string titlePrefix, IParticipant[] participants)
    {
        foreach (var workers in run.Options.Workers ?? DefaultWorkers)
        {
            var concurrency = workers == 1 ? "1 worker" : $"{workers} workers";
            var title = $"{titlePrefix}, {concurrency}";
            if (run.Options.IncludesCase(title))
                yield return await FreeLocks.CompareAsync(run, new Measurement(Name, title, "pairs/s"), workers, participants);
        }
    }
}
