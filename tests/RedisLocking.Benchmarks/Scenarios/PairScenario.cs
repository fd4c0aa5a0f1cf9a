using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures acquiring and releasing locks without waiting: free locks, locks that have another holder, and mutexes over a network.</summary>
internal sealed class PairScenario : IScenario
{
    private static readonly int[] DefaultWorkers = [1, 64];

    public string Name => "pair";

    public string Summary => "acquire and release free locks";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(160);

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

        var permits = RunWithOtherHolderAsync(run, set, "permit", LockKind.Permit);
        var readers = RunWithOtherHolderAsync(run, set, "reader", LockKind.Read);
        await foreach (var measurement in permits.Concat(readers))
            yield return measurement;
    }

    private async IAsyncEnumerable<Measurement> RunWithOtherHolderAsync(BenchmarkRun run, ParticipantSet set, string title, LockKind kind)
    {
        var maxWorkers = (run.Options.Workers ?? DefaultWorkers).Max();
        string[] names = [.. Enumerable.Range(0, maxWorkers).Select(index => $"shared-{title}:{index}")];
        var peer = set.Get(DistributedLockParticipant.Title, kind);
        var otherProvider = set.Get(RedisLockingParticipant.DirectTitle, kind);
        List<IAsyncDisposable> holders = [];
        try
        {
            foreach (var name in names)
            {
                holders.Add(await otherProvider.AcquireAsync(name, run.Stop));
                holders.Add(await peer.AcquireAsync(name, run.Stop));
            }

            await foreach (var measurement in CompareAsync(run, $"{title}, another holder", [set.Get(RedisLockingParticipant.Title, kind), peer], names))
                yield return measurement;
        }
        finally
        {
            foreach (var holder in holders)
                await holder.DisposeAsync();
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

    private async IAsyncEnumerable<Measurement> CompareAsync(BenchmarkRun run, string titlePrefix, IParticipant[] participants, string[]? names = null)
    {
        foreach (var workers in run.Options.Workers ?? DefaultWorkers)
        {
            var concurrency = workers == 1 ? "1 worker" : $"{workers} workers";
            var title = $"{titlePrefix}, {concurrency}";
            if (run.Options.IncludesCase(title))
                yield return await FreeLocks.CompareAsync(run, new Measurement(Name, title, "pairs/s"), workers, participants, names);
        }
    }
}
