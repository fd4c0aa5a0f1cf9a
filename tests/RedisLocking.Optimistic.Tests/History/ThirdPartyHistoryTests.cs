using RedisLocking.Optimistic.Tests.Histories;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests a third-party store whose history can't filter by range, and whose pages have no position.</summary>
[Tier.Unit]
public sealed class ThirdPartyHistoryTests
{
    [Fact]
    public async Task Ranges_can_be_listed_and_watched_on_a_third_party_history()
    {
        var store = new ThirdPartyStore(new InMemoryVersionedStore());
        await store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await store.PutAsync("a", 0)).ModifyRevision;

        // Only two of the changes are in the range, so the caller must filter out the others.
        for (var number = 1; number <= 250; number++)
            await store.PutAsync(number % 125 == 0 ? "a" : "other", number);

        var listed = await store.ListChangesAsync<int>(KeyRange.Key("a"), startRevision).ToListAsync();
        var watched = await store.WatchAsync<int>(KeyRange.Key("a"), startRevision).Take(2).ToListAsync().AsTask().WithTestTimeout();

        listed.Select(change => change.Entry!.Value).ShouldBe([125, 250]);
        watched.ShouldBe(listed);
    }

    private sealed class ThirdPartyStore(IVersionedStore store) : RecordingStore(store)
    {
        public override IStoreHistory History { get; } = new ThirdPartyHistory(store.History);
    }

    private sealed class ThirdPartyHistory(IStoreHistory history) : IStoreHistory
    {
        public ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default) => history.EnableAsync(limits, cancellationToken);

        public ValueTask DisableAsync(CancellationToken cancellationToken = default) => history.DisableAsync(cancellationToken);

        public ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default) => history.CompactAsync(revision, cancellationToken);

        public ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
            history.ReadAsync(keys, revision, cancellationToken);

        public ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(
            IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default) =>
            history.ReadAtTimeAsync(keys, unixMicroseconds, cancellationToken);

        public async ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default) =>
            await history.ReadChangesAsync(after, last, limit, cancellationToken) with { Position = null };

        public IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default) =>
            history.WatchAsync(after, cancellationToken).Select(page => page with { Position = null });
    }
}
