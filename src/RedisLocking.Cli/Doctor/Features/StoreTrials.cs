using RedisLocking.Optimistic;

namespace RedisLocking.Cli.Doctor;

/// <summary>Tests each feature of the versioned store. A test throws if the feature doesn't work.</summary>
internal sealed class StoreTrials(Sandbox sandbox)
{
    private static readonly TimeSpan ShortTtl = TimeSpan.FromMilliseconds(20);

    private IVersionedStore Store => sandbox.Store;

    public async Task ValuesAsync(CancellationToken cancellationToken)
    {
        var key = sandbox.RegisterEntry("value");
        var first = await Store.PutAsync(key, 1, Expected.Absent, cancellationToken);
        await Store.PutAsync(key, 2, first.Version, cancellationToken);

        // The second write has outdated the first version, so this transaction must write nothing.
        await Store.Txn().If(Compare.Version(key).Equal(first.Version)).Then(Op.Put(key, 3)).CommitAsync(cancellationToken);
        var value = await Store.GetValueAsync<int>(key, cancellationToken);
        Expect.That(value == 2, "A write with an outdated version was not rejected.");

        var isDeleted = await Store.DeleteAsync(key, cancellationToken);
        Expect.That(isDeleted, "An entry disappeared before it was deleted.");
    }

    public async Task ListingAsync(CancellationToken cancellationToken)
    {
        string[] keys = [sandbox.RegisterEntry("listed:a"), sandbox.RegisterEntry("listed:b")];
        foreach (var key in keys)
            await Store.PutAsync(key, 1, cancellationToken);
        var page = await Store.ListAsync<int>(KeyRange.Prefix("listed:"), cancellationToken: cancellationToken);
        Expect.That(page.Entries.Select(entry => entry.Key).SequenceEqual(keys, StringComparer.Ordinal), "A listing missed an entry.");
    }

    public async Task LifetimesAsync(CancellationToken cancellationToken)
    {
        var timed = sandbox.RegisterEntry("timed");
        var leased = sandbox.RegisterEntry("leased");
        await Store.PutAsync(timed, 1, Lifetime.Of(ShortTtl), cancellationToken);
        await Task.Delay(2 * ShortTtl, sandbox.Clock, cancellationToken);
        var afterTtl = await Store.GetAsync<int>(timed, cancellationToken);
        Expect.That(afterTtl is null, "An entry outlived its TTL.");

        // In Redis Cluster, only the lock with the partition's name is in the same hash slot as the entries.
        await using var lease = await Expect.AcquiredAsync(sandbox.FirstProvider.Mutex(sandbox.RegisterLock(Sandbox.Partition)), cancellationToken);
        await Store.PutAsync(leased, 1, Lifetime.Of(lease), cancellationToken);
        var beforeRelease = await Store.GetAsync<int>(leased, cancellationToken);
        Expect.That(beforeRelease is not null, "An entry disappeared before its lease ended.");

        await Expect.ReleaseAsync(lease);
        var afterRelease = await Store.GetAsync<int>(leased, cancellationToken);
        Expect.That(afterRelease is null, "An entry outlived its lease.");
    }

    public async Task HistoryAsync(CancellationToken cancellationToken)
    {
        var key = sandbox.RegisterEntry("changed");
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 10 }, cancellationToken);
        var first = await Store.PutAsync(key, 1, cancellationToken);
        await Store.PutAsync(key, 2, cancellationToken);
        var previous = await Store.GetAsOfAsync<int>(key, first.ModifyRevision, cancellationToken);
        Expect.That(previous is { Value: 1 }, "The history lost a previous value.");
        var change = await Store.WatchAsync<int>(KeyRange.Key(key), first.ModifyRevision, cancellationToken).FirstAsync(cancellationToken);
        Expect.That(change.Entry is { Value: 2 }, "A watch missed a change.");
        await Store.History.DisableAsync(cancellationToken);
    }

    public async Task SequenceAsync(CancellationToken cancellationToken)
    {
        var sequence = Store.Sequence(sandbox.RegisterSequence(Sandbox.Partition));
        var first = await sequence.NextAsync(2, cancellationToken);
        var second = await sequence.NextAsync(1, cancellationToken);
        Expect.That(second.First == first.Last + 1, "A sequence repeated or skipped a number.");
    }
}
