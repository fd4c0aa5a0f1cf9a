using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests watches that received changes that were then lost in a failover. The new primary has other changes with lower revisions.</summary>
[Tier.Redis]
public sealed class LostChangeTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private const string Backup =
        "for _, key in ipairs({ 'store:{a}', 'store:{b}', 'store:revision', 'store:revision:history', "
        + "'store:revision:changes', 'store:revision:of:a', 'store:revision:of:b' }) do ";

    private readonly RedisVersionedStore _store = new(new RedisStoreOptions
    {
        ConnectionString = fixture.Server.ConnectionString,
        OperationDeadline = TimeSpan.FromSeconds(30),
    });
    private RespConnection _redis = null!;
    private long _began;

    public async ValueTask InitializeAsync()
    {
        _redis = await fixture.Server.ConnectAsync();
        await _redis.SendAsync("FLUSHALL");
        await _store.History.EnableAsync(new HistoryLimits());
        await _store.PutAsync("b", 0);
        _began = (await _store.PutAsync("a", 0)).ModifyRevision;
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task A_watch_that_has_returned_a_lost_change_is_told_so_and_other_watches_miss_none_that_replaced_it()
    {
        await using var affected = _store.WatchAsync<int>(KeyRange.Key("a"), _began).GetAsyncEnumerator();
        await using var other = _store.WatchAsync<int>(KeyRange.Key("b"), _began).GetAsyncEnumerator();
        await _store.PutAsync("b", 1);
        (await other.NextAsync()).Entry!.Value.ShouldBe(1);
        var next = other.NextAsync();
        await BeginToLoseAsync();
        await _store.PutAsync("a", 2);
        (await affected.NextAsync()).Entry!.Value.ShouldBe(2);

        await LoseAsync();
        await _store.PutAsync("b", 3);
        await _store.PutAsync("b", 4);

        (await Should.ThrowAsync<HistoryCompactedException>(affected.NextAsync)).Message.ShouldContain("Redis has lost changes");
        (await next).Entry!.Value.ShouldBe(3);
        (await other.NextAsync()).Entry!.Value.ShouldBe(4);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_watch_that_follows_a_listing_is_told_if_a_listed_change_is_lost(bool isFirstListing)
    {
        // The first listing consumes a revision without recording a change.
        if (!isFirstListing)
            await _store.CountAsync(KeyRange.All);
        await BeginToLoseAsync();
        await _store.PutAsync("a", 1);
        var listed = await _store.ListAsync<int>(KeyRange.All);
        var (watch, waiting) = await WaitAsync(KeyRange.Key("a"), listed.Revision);

        await LoseAsync();

        await Should.ThrowAsync<HistoryCompactedException>(() => waiting.WithPatience());
        await watch.DisposeAsync();
    }

    [Fact]
    public async Task A_watch_that_catches_up_is_told_if_a_change_is_lost_that_a_later_page_of_a_listing_showed()
    {
        await _store.PutAsync("a", 1);
        await _store.ChangeAllAsync([.. Enumerable.Range(0, 200).Select(number => EntryChange.Put($"{number}", 0))]);
        await BeginToLoseAsync();
        await _store.PutAsync("a", 2);
        await using var watch = _store.WatchAsync<int>(KeyRange.Key("a"), _began).GetAsyncEnumerator();
        (await watch.NextAsync()).Entry!.Value.ShouldBe(1);

        await LoseAsync();

        await Should.ThrowAsync<HistoryCompactedException>(watch.NextAsync);
    }

    [Fact]
    public async Task A_quiet_watch_goes_back_no_further_than_it_must()
    {
        await using var busy = _store.WatchAsync<int>(KeyRange.Key("a"), _began).GetAsyncEnumerator();
        var (quiet, waiting) = await WaitAsync(KeyRange.Key("b"), _began);
        var old = await PutLaterAsync();
        await PutLaterAsync();
        await PutLaterAsync();
        await _store.History.CompactAsync(old);
        await BeginToLoseAsync();
        await PutLaterAsync();

        await LoseAsync();
        await _store.PutAsync("b", 1);

        (await waiting.WithPatience()).ShouldBeTrue();
        quiet.Current.Entry!.Value.ShouldBe(1);
        await quiet.DisposeAsync();

        async Task<long> PutLaterAsync()
        {
            await _redis.SkipRevisionsAsync(TimeSpan.FromSeconds(11));
            await _store.PutAsync("a", 1);
            return (await busy.NextAsync()).Revision;
        }
    }

    [Fact]
    public async Task A_lost_change_that_waits_for_a_busy_consumer_is_not_returned()
    {
        await _store.PutAsync("a", 1);
        await using var busy = _store.WatchAsync<int>(KeyRange.Key("a"), _began).GetAsyncEnumerator();
        await using var quick = _store.WatchAsync<int>(KeyRange.Key("a"), _began).GetAsyncEnumerator();
        await Task.WhenAll(busy.NextAsync(), quick.NextAsync());
        await BeginToLoseAsync();
        await _store.PutAsync("a", 2);
        (await quick.NextAsync()).Entry!.Value.ShouldBe(2);

        await LoseAsync();
        await Should.ThrowAsync<HistoryCompactedException>(quick.NextAsync);
        await _store.PutAsync("a", 3);

        (await busy.NextAsync()).Entry!.Value.ShouldBe(3);
    }

    [Fact]
    public async Task The_position_of_a_page_without_changes_also_tells_a_loss()
    {
        await BeginToLoseAsync();
        await _store.PutAsync("a", 1);
        var history = (IRangeHistory)_store.History;
        var page = await history.ReadRangeChangesAsync(KeyRange.Key("b"), ChangePosition.EndOf(_began), StoreLimits.MaxNumber, 10);

        await LoseAsync();

        await Should.ThrowAsync<HistoryCompactedException>(
            async () => await history.ReadRangeChangesAsync(KeyRange.Key("b"), page.Position!.Value, StoreLimits.MaxNumber, 10));
    }

    [Fact]
    public async Task A_watch_that_is_continued_after_a_lost_change_is_told_so()
    {
        await BeginToLoseAsync();
        await _store.PutAsync("a", 1);
        var lost = await _store.ListChangesAsync<int>(KeyRange.All, _began).SingleAsync();
        await LoseAsync();
        var kept = await _store.PutAsync("a", 2);

        var refused = await Should.ThrowAsync<HistoryCompactedException>(
            async () => await _store.WatchAsync<int>(KeyRange.All, lost.Position).FirstAsync().AsTask().WithPatience());
        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.ListChangesAsync<int>(KeyRange.All, lost.Position).ToListAsync());

        refused.OldestRevision.ShouldBeLessThan(kept.ModifyRevision);
        (await _store.ListChangesAsync<int>(KeyRange.All, refused.OldestRevision).LastAsync()).Revision.ShouldBe(kept.ModifyRevision);
    }

    // Starts a watch and waits until its first read has completed. A second watch from the same position is read with it or after it.
    private async Task<(IAsyncEnumerator<Change<int>> Watch, Task<bool> Waiting)> WaitAsync(KeyRange range, long after)
    {
        var watch = _store.WatchAsync<int>(range, after).GetAsyncEnumerator();
        var waiting = watch.MoveNextAsync().AsTask();
        var later = _store.WatchAsync<int>(KeyRange.Key("c"), after).FirstAsync().AsTask();
        await _store.PutAsync("c", 0);
        await later.WithPatience();
        return (watch, waiting);
    }

    // Takes a backup, so that subsequent changes can be lost. Simulates a replica whose clock is one hour behind.
    private async Task BeginToLoseAsync()
    {
        await _redis.SendAsync("EVAL", Backup + "redis.call('SET', 'backup:' .. key, redis.call('DUMP', key) or '') end", "0");
        await _redis.SkipRevisionsAsync(TimeSpan.FromHours(1));
    }

    private async Task LoseAsync() =>
        await _redis.SendAsync(
            "EVAL",
            Backup + "local dump = redis.call('GET', 'backup:' .. key) redis.call('DEL', key) if dump ~= '' then redis.call('RESTORE', key, 0, dump) end end",
            "0");
}
