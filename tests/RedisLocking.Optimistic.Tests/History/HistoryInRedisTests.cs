using RedisLocking.Optimistic.Tests.Listing;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests the history in Redis, including writers that don't support it and the age limit.</summary>
[Tier.Redis]
public sealed class HistoryInRedisTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private const int ManyVersions = 40;

    private readonly RedisVersionedStore _store = new(new RedisStoreOptions
    {
        ConnectionString = fixture.Server.ConnectionString,
        OperationDeadline = TimeSpan.FromSeconds(30),
    });
    private RespConnection _redis = null!;

    public async ValueTask InitializeAsync()
    {
        _redis = await fixture.Server.ConnectAsync();
        await _redis.SendAsync("FLUSHALL");
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task First_release_can_write_only_while_history_is_disabled()
    {
        await _store.History.EnableAsync(new HistoryLimits());

        await Should.ThrowAsync<RedisErrorException>(() => FirstRelease.PutAsync(_redis, "a", "1"));
        (await _store.GetAsync<int>("a")).ShouldBeNull();

        await _store.History.DisableAsync();
        await FirstRelease.PutAsync(_redis, "a", "1");
        (await _store.GetAsync<int>("a"))!.Value.ShouldBe(1);
    }

    [Fact]
    public async Task Store_without_history_creates_no_history_keys()
    {
        await _store.PutAsync("a", 1);
        await _store.PutAsync("a", 2);

        (await _redis.SendAsync("EXISTS", "store:revision:history", "store:revision:changes", "store:revision:of:a")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Missing_history_record_is_reported_with_the_affected_keys()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var first = await _store.PutAsync("a", 1);
        await _store.PutAsync("a", 2);

        // Delete the latest change of "a" from the stream, but leave its ID in the entry's list of changes.
        var id = (await _redis.SendAsync("LINDEX", "store:revision:of:a", "-1")).Text!;
        await _redis.SendAsync("XDEL", "store:revision:changes", id);

        var failure = await Should.ThrowAsync<StoreUnavailableException>(async () => await _store.GetAsOfAsync<int>("a", first.ModifyRevision));

        failure.Message.ShouldContain($"store:revision:changes has lost the state {id} of store:");
    }

    [Fact]
    public async Task Caught_Lua_error_includes_its_file_and_line()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var first = await _store.PutAsync("a", 1);

        // A malformed record ID causes a runtime error in the script.
        await _redis.SendAsync("RPUSH", "store:revision:of:a", "no id");

        var failure = await Should.ThrowAsync<StoreUnavailableException>(async () => await _store.GetAsOfAsync<int>("a", first.ModifyRevision));

        failure.Message.ShouldMatch(@"History/keep\.lua:\d+: attempt to");
    }

    [Fact]
    public async Task Records_older_than_MaxAge_are_removed_by_later_writes()
    {
        await _store.History.EnableAsync(new HistoryLimits { MaxAge = TimeSpan.FromHours(1) });
        var first = await _store.PutAsync("a", 0);
        await PutManyVersionsAsync();
        (await _store.GetAsOfAsync<int>("a", first.ModifyRevision)).ShouldBe(first);

        await SetMaxAgeToOneMicrosecondAsync();
        await PutManyVersionsAsync();

        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.GetAsOfAsync<int>("a", first.ModifyRevision));
        (await _redis.SendAsync("XLEN", "store:revision:changes")).Number.ShouldBeLessThan(ManyVersions);
    }

    [Fact]
    public async Task Large_transactions_remove_as_many_old_records_as_they_add()
    {
        await _store.History.EnableAsync(new HistoryLimits { MaxAge = TimeSpan.FromHours(1) });
        await SetMaxAgeToOneMicrosecondAsync();

        for (var round = 0; round < 5; round++)
            await _store.ChangeAllAsync([.. Enumerable.Range(0, 100).Select(number => EntryChange.Put($"{number}", round))]);

        (await _redis.SendAsync("XLEN", "store:revision:changes")).Number.ShouldBeLessThan(100 + StoreScripts.RecordsPerTrimStep);
    }

    [Fact]
    public async Task History_retains_the_number_of_versions_specified_by_MaxVersions()
    {
        await _store.History.EnableAsync(new HistoryLimits { MaxVersions = 3 });
        var quiet = await _store.PutAsync("quiet", 0);
        var versions = new List<Entry<int>>();
        for (var number = 0; number < 10; number++)
            versions.Add(await _store.PutAsync("busy", number));

        // MaxVersions doesn't trim changes that are less than a minute old.
        await _redis.SkipRevisionsAsync(TimeSpan.FromMinutes(2));
        versions.Add(await _store.PutAsync("busy", 10));

        foreach (var version in versions[^4..])
            (await _store.GetAsOfAsync<int>("busy", version.ModifyRevision)).ShouldBe(version);
        (await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.GetAsOfAsync<int>("busy", versions[0].ModifyRevision)))
            .OldestRevision.ShouldBe(versions[^4].ModifyRevision);
        (await _store.GetAsOfAsync<int>("quiet", versions[0].ModifyRevision)).ShouldBe(quiet);
        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.ListChangesAsync<int>(KeyRange.All, quiet.ModifyRevision).ToListAsync());
    }

    [Fact]
    public async Task Deleted_history_fails_its_watches_and_can_be_enabled_again()
    {
        await using var watch = await StartWatchAsync();

        // This hash contains the limits and the state of the history.
        await _redis.SendAsync("DEL", "store:revision:history");

        (await Should.ThrowAsync<InvalidOperationException>(() => watch.MoveNextAsync().AsTask().WithTestTimeout()))
            .Message.ShouldContain("History is not enabled");

        await _store.History.EnableAsync(new HistoryLimits());
        var kept = await _store.PutAsync("a", 3);
        await _store.PutAsync("a", 4);
        (await _store.GetAsOfAsync<int>("a", kept.ModifyRevision)).ShouldBe(kept);
    }

    [Fact]
    public async Task Watch_fails_on_a_permanent_error_instead_of_retrying()
    {
        await using var watch = await StartWatchAsync();

        // A revision key with unrelated data is an error that no retry can resolve.
        await _redis.SendAsync("SET", "store:revision", "text");

        (await Should.ThrowAsync<StoreUnavailableException>(() => watch.MoveNextAsync().AsTask().WithTestTimeout()))
            .Message.ShouldContain("is not the revision of a store");
    }

    [Fact]
    public async Task Corrupted_entry_fails_only_the_watches_of_that_entry()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await _store.PutAsync("begin", 0)).ModifyRevision;
        await _store.ChangeAllAsync([EntryChange.Put("damaged", 1), EntryChange.Put("a", 1)]);

        // Overwrite the key of one entry with unrelated data.
        await _redis.SendAsync("SET", "store:{damaged}", "text");

        const int damagedWatchIndex = 10;
        var watches = Enumerable.Range(0, 20)
            .Select(index => KeyRange.Key(index == damagedWatchIndex ? "damaged" : "a"))
            .Select(range => _store.WatchAsync<int>(range, startRevision).FirstAsync().AsTask())
            .ToList();

        await Should.ThrowAsync<StoreUnavailableException>(() => watches[damagedWatchIndex].WithTestTimeout());
        watches.RemoveAt(damagedWatchIndex);
        (await Task.WhenAll(watches).WithTestTimeout()).ShouldAllBe(change => change.Key == "a");
    }

    [Fact]
    public async Task History_starts_over_after_the_revision_key_is_deleted()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var before = await _store.PutAsync("a", 1);
        await _redis.SendAsync("DEL", "store:revision");
        await _store.PutAsync("a", 2);
        await Should.ThrowAsync<InvalidOperationException>(async () => await _store.GetAsOfAsync<int>("a", before.ModifyRevision));

        await _store.History.EnableAsync(new HistoryLimits());

        await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.GetAsOfAsync<int>("a", before.ModifyRevision));
    }

    [Fact]
    public async Task History_can_be_compacted_and_disabled_on_a_full_server()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        await PutManyVersionsAsync();

        // Lower the memory limit, so that the server is full and rejects writes.
        await _redis.SendAsync("CONFIG", "SET", "maxmemory", "1");
        try
        {
            await Should.ThrowAsync<StoreUnavailableException>(async () => await _store.PutAsync("a", 1));

            await _store.History.CompactAsync(StoreLimits.MaxNumber);
            (await _redis.SendAsync("XLEN", "store:revision:changes")).Number.ShouldBe(0);
            await _store.History.DisableAsync();
            (await _redis.SendAsync("EXISTS", "store:revision:history")).Number.ShouldBe(0);
        }
        finally
        {
            await _redis.SendAsync("CONFIG", "SET", "maxmemory", "0");
        }
    }

    private async Task<IAsyncEnumerator<Change<int>>> StartWatchAsync()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await _store.PutAsync("a", 1)).ModifyRevision;
        await _store.PutAsync("a", 2);
        var watch = _store.WatchAsync<int>(KeyRange.All, startRevision).GetAsyncEnumerator();
        (await watch.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();
        return watch;
    }

    // Bypasses the minimum of HistoryLimits.MaxAge, so that a test doesn't have to wait for records to become old.
    private async Task SetMaxAgeToOneMicrosecondAsync() => await _redis.SendAsync("HSET", "store:revision:history", "age", "1");

    private async Task PutManyVersionsAsync()
    {
        for (var number = 0; number < ManyVersions; number++)
            await _store.PutAsync("a", number);
    }
}
