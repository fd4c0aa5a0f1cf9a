using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests the data that trimming leaves in Redis, including when the store is shared with the second release of this library.</summary>
[Tier.Redis]
public sealed class TrimmingInRedisTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private static readonly TimeSpan TimeUntilTrimmable = TimeSpan.FromMinutes(2);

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
        await _store.History.EnableAsync(new HistoryLimits { MaxVersions = 1, MaxAgeOfDeleted = TimeSpan.FromMinutes(1) });
        _startRevision = (await _store.PutAsync("begin", 0)).ModifyRevision;
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Change_that_was_trimmed_without_recording_its_key_is_not_silently_skipped(bool bySecondRelease)
    {
        await _store.PutAsync("quiet", 1);
        await _store.PutAsync("quiet", 2);
        await TrimBusyAsync();
        (await ListQuietChangesAsync()).Count.ShouldBe(2);

        // Neither case updates the "dropped" field, because it already refers to a later change.
        if (bySecondRelease)
        {
            await _redis.TrimAsSecondReleaseAsync("quiet");
        }
        else
        {
            await _store.PutAsync("quiet", 3);
            await _redis.SendAsync("DEL", "store:revision:trimmed");
        }

        await Should.ThrowAsync<HistoryCompactedException>(ListQuietChangesAsync);
        await TrimBusyAsync();
        await Should.ThrowAsync<HistoryCompactedException>(ListQuietChangesAsync);
    }

    [Fact]
    public async Task Trimmed_keys_are_tracked_again_after_the_second_release_stops_writing()
    {
        await _store.PutAsync("old", 1);
        await _store.PutAsync("old", 2);
        await _redis.TrimAsSecondReleaseAsync("old");
        _startRevision = (await _store.PutAsync("quiet", 1)).ModifyRevision;
        await _store.PutAsync("quiet", 2);

        await TrimBusyAsync();

        (await ListQuietChangesAsync()).Single().Entry!.Value.ShouldBe(2);
    }

    [Fact]
    public async Task Trimming_expired_entries_removes_their_keys_and_updates_the_fields_that_the_second_release_reads()
    {
        const int entries = 100;
        await Task.WhenAll(
            Enumerable.Range(0, entries).Select(async number => await _store.PutAsync($"code:{number}", 0, Lifetime.Of(TimeSpan.FromMilliseconds(1)))));
        await Eventually.BecomesTrueAsync(async () => await _store.CountAsync(KeyRange.Prefix("code:")) == 0, "the entries have expired");
        var last = await _store.ListChangesAsync<int>(KeyRange.All, _startRevision).LastAsync();
        await _redis.SkipRevisionsAsync(TimeUntilTrimmable);

        // Each entry has two records, for its put and its expiration. Write often enough to trim them all.
        const int writes = (2 * entries / StoreScripts.RecordsPerTrimStep) + 1;
        for (var number = 0; number < writes; number++)
            await _store.PutAsync("busy", number);

        (await _redis.SendAsync("EVAL", "return #redis.call('KEYS', '*code:*')", "0")).Number.ShouldBe(0);
        (await _redis.SendAsync("XLEN", "store:revision:changes")).Number.ShouldBe(1 + writes);
        (await _redis.SendAsync("HGET", "store:revision:history", "dropped")).Text.ShouldBe($"{last.Revision}-{last.Position.Number}");
        (await _redis.SendAsync("HGET", "store:revision:history", "floor")).Text.ShouldBe($"{last.Revision}");
        await _store.History.DisableAsync();
        (await _redis.SendAsync("EXISTS", "store:revision:trimmed")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Running_watch_continues_when_the_last_change_that_it_scanned_is_trimmed()
    {
        await _store.PutAsync("quiet", 1);
        await _store.PutAsync("busy", 0);
        await using var watch = _store.WatchAsync<int>(KeyRange.Key("quiet"), _startRevision).GetAsyncEnumerator();
        await watch.NextAsync();

        await TrimBusyAsync();

        // The watch rewinds to the last change that it returned, so that change must be retained.
        await _store.History.EnableAsync(new HistoryLimits { MaxVersions = 2 });
        await _store.PutAsync("quiet", 2);

        (await watch.NextAsync()).Entry!.Value.ShouldBe(2);
    }

    [Fact]
    public async Task No_change_is_silently_skipped_while_the_second_release_is_disabling_history()
    {
        await _store.PutAsync("quiet", 1);
        await TrimBusyAsync();

        // Remove records as the second release does while it disables the history. It updates neither the "floor" field nor the revision.
        foreach (var key in (string[])["begin", "quiet"])
        {
            var recordId = (await _redis.SendAsync("LPOP", $"store:revision:of:{key}")).Text!;
            await _redis.SendAsync("XDEL", "store:revision:changes", recordId);
        }

        await Should.ThrowAsync<HistoryCompactedException>(ListQuietChangesAsync);
        await TrimBusyAsync();
        await Should.ThrowAsync<HistoryCompactedException>(ListQuietChangesAsync);
    }

    [Fact]
    [Tier.System]
    public async Task No_change_is_silently_skipped_between_two_steps_of_disabling_history()
    {
        var quiet = await _store.PutAsync("quiet", 1);

        // Add enough records that disabling the history takes multiple steps.
        await _store.ChangeAllAsync([.. Enumerable.Range(0, 500).Select(number => EntryChange.Put($"{number}", 0))]);
        await TrimBusyAsync();
        await using var network = TcpProxy.Start(fixture.Server.Port);
        await using var other = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = network.Endpoint,
            OperationDeadline = TimeSpan.FromSeconds(30),
        });

        // This call removes nothing, but connects the store before replies are held.
        await other.History.CompactAsync(0);
        network.HoldReplies();
        var disabling = other.History.DisableAsync().AsTask();
        await Eventually.BecomesTrueAsync(
            async () => (await _redis.SendAsync("EXISTS", "store:revision:of:quiet")).Number == 0,
            "the first step has completed");

        await Should.ThrowAsync<HistoryCompactedException>(ListQuietChangesAsync);
        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.GetAsOfAsync<int>("quiet", quiet.ModifyRevision - 1));

        network.PassReplies();
        await disabling.WithTestTimeout();
    }

    // Makes MaxVersions trim a change of the entry "busy".
    private async Task TrimBusyAsync()
    {
        await _store.PutAsync("busy", 1);
        await _redis.SkipRevisionsAsync(TimeUntilTrimmable);
        await _store.PutAsync("busy", 2);
    }

    private async Task<List<Change<int>>> ListQuietChangesAsync() => await _store.ListChangesAsync<int>(KeyRange.Key("quiet"), _startRevision).ToListAsync();
}
