using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests watches that received changes that were then lost in a failover. The new primary has other changes with lower revisions.</summary>
[Tier.Redis]
public sealed class LostChangeTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    // The start of a Lua loop over the keys that these tests use. Each script appends the loop body and "end".
    private const string ForEachStoreKey =
        "for _, key in ipairs({ 'store:{a}', 'store:{b}', 'store:revision', 'store:revision:history', "
        + "'store:revision:changes', 'store:revision:of:a', 'store:revision:of:b' }) do ";

    private readonly RedisVersionedStore _store = new(new RedisStoreOptions
    {
        ConnectionString = fixture.Server.ConnectionString,
        OperationDeadline = TimeSpan.FromSeconds(30),
    });
    private RespConnection _redis = null!;
    private long _startRevision;

    public async ValueTask InitializeAsync()
    {
        _redis = await fixture.Server.ConnectAsync();
        await _redis.SendAsync("FLUSHALL");
        await _store.History.EnableAsync(new HistoryLimits());
        await _store.PutAsync("b", 0);
        _startRevision = (await _store.PutAsync("a", 0)).ModifyRevision;
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Watch_that_returned_a_lost_change_throws_and_other_watches_receive_all_replacement_changes()
    {
        await using var affected = _store.WatchAsync<int>(KeyRange.Key("a"), _startRevision).GetAsyncEnumerator();
        await using var other = _store.WatchAsync<int>(KeyRange.Key("b"), _startRevision).GetAsyncEnumerator();
        await _store.PutAsync("b", 1);
        (await other.NextAsync()).Entry!.Value.ShouldBe(1);
        var nextChangeOfOther = other.NextAsync();
        await TakeBackupAsync();
        await _store.PutAsync("a", 2);
        (await affected.NextAsync()).Entry!.Value.ShouldBe(2);

        await RestoreBackupAsync();
        await _store.PutAsync("b", 3);
        await _store.PutAsync("b", 4);

        (await Should.ThrowAsync<HistoryCompactedException>(affected.NextAsync)).Message.ShouldContain("Redis has lost changes");
        (await nextChangeOfOther).Entry!.Value.ShouldBe(3);
        (await other.NextAsync()).Entry!.Value.ShouldBe(4);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Watch_that_follows_a_listing_throws_if_a_listed_change_is_lost(bool isFirstListing)
    {
        // The first listing builds the index, which consumes a revision without recording a change. Test with and without that revision.
        if (!isFirstListing)
            await _store.CountAsync(KeyRange.All);
        await TakeBackupAsync();
        await _store.PutAsync("a", 1);
        var listed = await _store.ListAsync<int>(KeyRange.All);
        var (watch, waiting) = await StartWatchAsync(KeyRange.Key("a"), listed.Revision);

        await RestoreBackupAsync();

        await Should.ThrowAsync<HistoryCompactedException>(() => waiting.WithTestTimeout());
        await watch.DisposeAsync();
    }

    [Fact]
    public async Task Watch_that_is_catching_up_throws_if_a_change_from_a_later_listing_page_is_lost()
    {
        await _store.PutAsync("a", 1);

        // These changes push the next change of "a" to a later page.
        await _store.ChangeAllAsync([.. Enumerable.Range(0, 200).Select(number => EntryChange.Put($"{number}", 0))]);
        await TakeBackupAsync();
        await _store.PutAsync("a", 2);
        await using var watch = _store.WatchAsync<int>(KeyRange.Key("a"), _startRevision).GetAsyncEnumerator();
        (await watch.NextAsync()).Entry!.Value.ShouldBe(1);

        await RestoreBackupAsync();

        await Should.ThrowAsync<HistoryCompactedException>(watch.NextAsync);
    }

    [Fact]
    public async Task Idle_watch_rewinds_no_further_than_necessary_after_a_loss()
    {
        await using var busy = _store.WatchAsync<int>(KeyRange.Key("a"), _startRevision).GetAsyncEnumerator();
        var (quiet, waiting) = await StartWatchAsync(KeyRange.Key("b"), _startRevision);
        var firstRevision = await PutAfterDelayAsync();
        await PutAfterDelayAsync();
        await PutAfterDelayAsync();

        // A watch that rewinds to its start revision would now fail.
        await _store.History.CompactAsync(firstRevision);
        await TakeBackupAsync();
        await PutAfterDelayAsync();

        await RestoreBackupAsync();
        await _store.PutAsync("b", 1);

        (await waiting.WithTestTimeout()).ShouldBeTrue();
        quiet.Current.Entry!.Value.ShouldBe(1);
        await quiet.DisposeAsync();

        async Task<long> PutAfterDelayAsync()
        {
            await _redis.SkipRevisionsAsync(TimeSpan.FromSeconds(11));
            await _store.PutAsync("a", 1);
            return (await busy.NextAsync()).Revision;
        }
    }

    [Fact]
    public async Task Lost_change_that_is_buffered_for_a_slow_consumer_is_not_returned()
    {
        await _store.PutAsync("a", 1);
        await using var slow = _store.WatchAsync<int>(KeyRange.Key("a"), _startRevision).GetAsyncEnumerator();
        await using var quick = _store.WatchAsync<int>(KeyRange.Key("a"), _startRevision).GetAsyncEnumerator();
        await Task.WhenAll(slow.NextAsync(), quick.NextAsync());
        await TakeBackupAsync();
        await _store.PutAsync("a", 2);
        (await quick.NextAsync()).Entry!.Value.ShouldBe(2);

        await RestoreBackupAsync();
        await Should.ThrowAsync<HistoryCompactedException>(quick.NextAsync);
        await _store.PutAsync("a", 3);

        (await slow.NextAsync()).Entry!.Value.ShouldBe(3);
    }

    [Fact]
    public async Task Position_of_an_empty_page_also_detects_lost_changes()
    {
        await TakeBackupAsync();
        await _store.PutAsync("a", 1);
        var history = (IRangeHistory)_store.History;
        var page = await history.ReadRangeChangesAsync(KeyRange.Key("b"), ChangePosition.EndOf(_startRevision), StoreLimits.MaxNumber, 10);

        await RestoreBackupAsync();

        await Should.ThrowAsync<HistoryCompactedException>(
            async () => await history.ReadRangeChangesAsync(KeyRange.Key("b"), page.Position!.Value, StoreLimits.MaxNumber, 10));
    }

    [Fact]
    public async Task Watch_that_resumes_from_a_lost_change_throws()
    {
        await TakeBackupAsync();
        await _store.PutAsync("a", 1);
        var lost = await _store.ListChangesAsync<int>(KeyRange.All, _startRevision).SingleAsync();
        await RestoreBackupAsync();
        var kept = await _store.PutAsync("a", 2);

        var exception = await Should.ThrowAsync<HistoryCompactedException>(
            async () => await _store.WatchAsync<int>(KeyRange.All, lost.Position).FirstAsync().AsTask().WithTestTimeout());
        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.ListChangesAsync<int>(KeyRange.All, lost.Position).ToListAsync());

        exception.OldestRevision.ShouldBeLessThan(kept.ModifyRevision);
        (await _store.ListChangesAsync<int>(KeyRange.All, exception.OldestRevision).LastAsync()).Revision.ShouldBe(kept.ModifyRevision);
    }

    // Starts a watch and waits until its first read has completed. That read isn't observable, so this method waits for a second watch from the
    // same position, which is read with the first one or after it.
    private async Task<(IAsyncEnumerator<Change<int>> Watch, Task<bool> Waiting)> StartWatchAsync(KeyRange range, long after)
    {
        var watch = _store.WatchAsync<int>(range, after).GetAsyncEnumerator();
        var waiting = watch.MoveNextAsync().AsTask();
        var changeOfSecondWatch = _store.WatchAsync<int>(KeyRange.Key("c"), after).FirstAsync().AsTask();
        await _store.PutAsync("c", 0);
        await changeOfSecondWatch.WithTestTimeout();
        return (watch, waiting);
    }

    // Takes a backup, so that subsequent changes can be lost. Simulates a replica whose clock is one hour behind.
    private async Task TakeBackupAsync()
    {
        await _redis.SendAsync("EVAL", ForEachStoreKey + "redis.call('SET', 'backup:' .. key, redis.call('DUMP', key) or '') end", "0");
        await _redis.SkipRevisionsAsync(TimeSpan.FromHours(1));
    }

    private async Task RestoreBackupAsync() =>
        await _redis.SendAsync(
            "EVAL",
            ForEachStoreKey
                + "local dump = redis.call('GET', 'backup:' .. key) redis.call('DEL', key) if dump ~= '' then redis.call('RESTORE', key, 0, dump) end end",
            "0");
}
