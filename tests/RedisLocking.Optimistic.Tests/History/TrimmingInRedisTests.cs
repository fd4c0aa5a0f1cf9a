using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests the data that trimming leaves in Redis, including when the store is shared with the second release of this library.</summary>
[Tier.Redis]
public sealed class TrimmingInRedisTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    /// <summary>The key that is written once, to obtain the revision from which changes are listed.</summary>
    private const string StartMarkerKey = "begin";

    /// <summary>The key whose changes the tests list and watch.</summary>
    private const string ObservedKey = "quiet";

    /// <summary>The key that is written only to cause trimming.</summary>
    private const string TrimTriggerKey = "busy";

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
        _startRevision = (await _store.PutAsync(StartMarkerKey, 0)).ModifyRevision;
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Change_that_the_second_release_trimmed_without_recording_its_key_is_not_silently_skipped()
    {
        await WriteObservedChangesBeforeATrimmedChangeAsync();

        await _redis.TrimAsSecondReleaseAsync(ObservedKey);

        await AssertGapIsReportedBeforeAndAfterATrimAsync();
    }

    [Fact]
    public async Task Trimmed_change_is_not_silently_skipped_after_the_record_of_trimmed_keys_is_lost()
    {
        await WriteObservedChangesBeforeATrimmedChangeAsync();

        // Trim a change of the observed key, and then simulate the loss of the record of trimmed keys.
        await _store.PutAsync(ObservedKey, 3);
        await _redis.SendAsync("DEL", "store:revision:trimmed");

        await AssertGapIsReportedBeforeAndAfterATrimAsync();
    }

    [Fact]
    public async Task Trimmed_keys_are_tracked_again_after_the_second_release_stops_writing()
    {
        await _store.PutAsync("old", 1);
        await _store.PutAsync("old", 2);
        await _redis.TrimAsSecondReleaseAsync("old");
        _startRevision = (await _store.PutAsync(ObservedKey, 1)).ModifyRevision;
        await _store.PutAsync(ObservedKey, 2);

        await TriggerTrimAsync();

        (await ListObservedChangesAsync()).Single().Entry!.Value.ShouldBe(2);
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
            await _store.PutAsync(TrimTriggerKey, number);

        // No key of the expired entries remains. The stream contains only the start marker and the writes above.
        (await _redis.SendAsync("EVAL", "return #redis.call('KEYS', '*code:*')", "0")).Number.ShouldBe(0);
        (await _redis.SendAsync("XLEN", "store:revision:changes")).Number.ShouldBe(1 + writes);

        // The field "dropped" is the ID of the latest removed change, and "floor" is the oldest revision at which all entries can be read.
        (await _redis.SendAsync("HGET", "store:revision:history", "dropped")).Text.ShouldBe($"{last.Revision}-{last.Position.Number}");
        (await _redis.SendAsync("HGET", "store:revision:history", "floor")).Text.ShouldBe($"{last.Revision}");

        await _store.History.DisableAsync();
        (await _redis.SendAsync("EXISTS", "store:revision:trimmed")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Running_watch_continues_when_the_last_change_that_it_scanned_is_trimmed()
    {
        await _store.PutAsync(ObservedKey, 1);
        await _store.PutAsync(TrimTriggerKey, 0);
        await using var watch = _store.WatchAsync<int>(KeyRange.Key(ObservedKey), _startRevision).GetAsyncEnumerator();
        await watch.NextAsync();

        await TriggerTrimAsync();

        // The watch rewinds to the last change that it returned, so that change must be retained.
        await _store.History.EnableAsync(new HistoryLimits { MaxVersions = 2 });
        await _store.PutAsync(ObservedKey, 2);

        (await watch.NextAsync()).Entry!.Value.ShouldBe(2);
    }

    [Fact]
    public async Task No_change_is_silently_skipped_while_the_second_release_is_disabling_history()
    {
        await _store.PutAsync(ObservedKey, 1);
        await TriggerTrimAsync();

        // Remove records as the second release does while it disables the history. It updates neither the "floor" field nor the revision.
        foreach (var key in (string[])[StartMarkerKey, ObservedKey])
        {
            var recordId = (await _redis.SendAsync("LPOP", $"store:revision:of:{key}")).Text!;
            await _redis.SendAsync("XDEL", "store:revision:changes", recordId);
        }

        await AssertGapIsReportedBeforeAndAfterATrimAsync();
    }

    [Fact]
    [Tier.System]
    public async Task No_change_is_silently_skipped_between_two_steps_of_disabling_history()
    {
        var observed = await _store.PutAsync(ObservedKey, 1);

        // Add enough records that disabling the history takes multiple steps.
        await _store.ChangeAllAsync([.. Enumerable.Range(0, 500).Select(number => EntryChange.Put($"{number}", 0))]);
        await TriggerTrimAsync();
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
            async () => (await _redis.SendAsync("EXISTS", $"store:revision:of:{ObservedKey}")).Number == 0,
            "the first step has completed");

        await Should.ThrowAsync<HistoryCompactedException>(ListObservedChangesAsync);
        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.GetAsOfAsync<int>(ObservedKey, observed.ModifyRevision - 1));

        network.PassReplies();
        await disabling.WithTestTimeout();
    }

    // Writes two changes of the observed key, and trims a later change of another key. The history's "dropped" field, which is the ID of the
    // latest removed change, then refers to that later change. So it doesn't reveal a subsequent removal of one of the two changes.
    private async Task WriteObservedChangesBeforeATrimmedChangeAsync()
    {
        await _store.PutAsync(ObservedKey, 1);
        await _store.PutAsync(ObservedKey, 2);
        await TriggerTrimAsync();
        (await ListObservedChangesAsync()).Count.ShouldBe(2);
    }

    private async Task AssertGapIsReportedBeforeAndAfterATrimAsync()
    {
        await Should.ThrowAsync<HistoryCompactedException>(ListObservedChangesAsync);

        // A later trim must not hide the gap.
        await TriggerTrimAsync();
        await Should.ThrowAsync<HistoryCompactedException>(ListObservedChangesAsync);
    }

    // Makes MaxVersions trim a change of TrimTriggerKey.
    private async Task TriggerTrimAsync()
    {
        await _store.PutAsync(TrimTriggerKey, 1);
        await _redis.SkipRevisionsAsync(TimeUntilTrimmable);
        await _store.PutAsync(TrimTriggerKey, 2);
    }

    private async Task<List<Change<int>>> ListObservedChangesAsync() =>
        await _store.ListChangesAsync<int>(KeyRange.Key(ObservedKey), _startRevision).ToListAsync();
}
