using System.Globalization;
using RedisLocking.Optimistic.History;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Tests when expired entries are removed, what removal costs, and what happens when it fails.</summary>
[Tier.System]
public sealed class RemovalTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private static readonly Lifetime ShortLifetime = Lifetime.Of(TimeSpan.FromMilliseconds(20));
    private static readonly Lifetime LongLifetime = Lifetime.Of(TimeSpan.FromHours(1));

    private readonly RedisVersionedStore _store = new(new RedisStoreOptions
    {
        ConnectionString = fixture.Server.ConnectionString,
        OperationDeadline = TimeSpan.FromSeconds(30),
    });
    private readonly RedisLockProvider _locks = new(new RedisLockOptions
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
        await _redis.SendAsync("CONFIG", "SET", "maxmemory", "0");
        await _redis.SendAsync("CONFIG", "SET", "min-replicas-to-write", "0");
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
        _locks.Dispose();
    }

    [Fact]
    public async Task Full_server_rejects_a_put_while_entries_have_a_lifetime()
    {
        await _store.PutAsync("a", 1, LongLifetime);
        await _redis.SendAsync("CONFIG", "SET", "maxmemory", "1");

        (await Should.ThrowAsync<StoreUnavailableException>(async () => await _store.PutAsync("b", new string('b', 100_000))))
            .Message.ShouldContain("maxmemory");

        (await _store.GetAsync<int>("a"))!.Value.ShouldBe(1);
    }

    [Fact]
    public async Task Other_entries_can_be_read_and_watched_while_the_server_rejects_writes()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var kept = await _store.PutAsync("kept", 1, LongLifetime);
        await _store.PutAsync("expired", 1, ShortLifetime);
        await using var watch = _store.WatchAsync<int>(KeyRange.All, kept.ModifyRevision).GetAsyncEnumerator();
        (await watch.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();

        // The server has no replica, so this setting makes it reject writes, including the removal of the expired entry.
        await _redis.SendAsync("CONFIG", "SET", "min-replicas-to-write", "1");
        var expiration = watch.MoveNextAsync().AsTask();
        await WaitPastShortLifetimeAsync();

        (await _store.GetAsync<int>("kept")).ShouldBe(kept);
        (await _store.ListChangesAsync<int>(KeyRange.Key("kept"), kept.ModifyRevision).ToListAsync()).ShouldBeEmpty();

        await _redis.SendAsync("CONFIG", "SET", "min-replicas-to-write", "0");
        (await expiration.WithTestTimeout()).ShouldBeTrue();
        watch.Current.Key.ShouldBe("expired");
        watch.Current.Entry.ShouldBeNull();
    }

    [Fact]
    public async Task Watches_skip_the_full_lease_check_if_one_ran_within_the_last_second()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var lastRevision = 0L;
        for (var number = 0; number < 40; number++)
        {
            var lease = await AcquireLeaseAsync(number);
            var entry = await _store.PutAsync($"{number}", 1, Lifetime.Of(lease));
            lastRevision = entry.ModifyRevision;
        }

        // While this key exists, the store assumes that a watch has just checked all leases.
        await _redis.SendAsync("SET", "store:revision:checked", "", "PX", "3600000");
        await _redis.SendAsync("CONFIG", "RESETSTAT");

        for (var read = 0; read < 10; read++)
            (await ReadAsWatchAsync(lastRevision)).ShouldBeEmpty();

        // Each lease check runs one MGET, so ten full checks would run 400.
        (await GetMgetCountAsync()).ShouldBeLessThan(200);

        // Without the key, the next read checks all leases and creates the key again.
        await _redis.SendAsync("DEL", "store:revision:checked", "locks:{0}", "locks:{39}");
        (await ReadAsWatchAsync(lastRevision)).ShouldBe(["0", "39"], ignoreOrder: true);
        (await _redis.SendAsync("PTTL", "store:revision:checked")).Number.ShouldBeLessThan(1000);
    }

    [Fact]
    public async Task Calls_for_other_keys_remove_the_entries_of_expired_leases()
    {
        var keys = new List<string>();
        for (var number = 0; number < 35; number++)
        {
            var lease = await AcquireLeaseAsync(number);
            await _store.PutAsync($"{number}", 1, Lifetime.Of(lease));
            keys.Add($"store:{{{number}}}");
        }

        // Delete the locks directly, as if they had expired after a crash.
        await _redis.SendAsync(["DEL", .. Enumerable.Range(0, 35).Select(number => $"locks:{{{number}}}")]);

        await Eventually.BecomesTrueAsync(
            async () =>
            {
                if (await _store.GetAsync<int>("other") is not null)
                    return false;

                var existing = await _redis.SendAsync(["EXISTS", .. keys]);
                return existing.Number == 0;
            },
            "reading another key has removed all entries");
        (await _redis.SendAsync("EXISTS", "store:revision:ends", "store:revision:leases")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Expired_members_of_a_corrupted_group_are_removed_without_affecting_other_entries()
    {
        await _store.PutAsync("{g}:a", 1, ShortLifetime);

        // Overwrite the key of the group with unrelated data.
        await _redis.SendAsync("SET", "store:group:{g}", "text");
        await WaitPastShortLifetimeAsync();

        (await _store.PutAsync("b", 1)).Value.ShouldBe(1);

        (await _store.GetAsync<int>("{g}:a")).ShouldBeNull();
        (await _redis.SendAsync("EXISTS", "store:{g}:{g}:a", "store:revision:ends")).Number.ShouldBe(0);
        (await _redis.SendAsync("GET", "store:group:{g}")).Text.ShouldBe("text");
    }

    [Fact]
    public async Task Expired_entry_that_a_user_cannot_access_is_left_for_other_clients_to_remove()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await using var store = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = redis.Server.ConnectionString,
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
        await redis.AllowOnlyAsync(["~*", "&*", "+@all"]);
        await store.PutAsync("theirs", 1, ShortLifetime);
        await redis.AllowOnlyAsync(["~store:revision*", "~store:call:*", "~store:{ours}", "&*", "+@all"]);
        await WaitPastShortLifetimeAsync();

        (await store.PutAsync("ours", 1)).Value.ShouldBe(1);
        (await Should.ThrowAsync<StoreUnavailableException>(async () => await store.GetAsync<int>("theirs"))).Message.ShouldContain("lacks a permission");

        // With all permissions, a call for another key removes the expired entry.
        await redis.AllowOnlyAsync(["~*", "&*", "+@all"]);
        (await store.GetAsync<int>("ours"))!.Value.ShouldBe(1);
        (await redis.Administrator.SendAsync("EXISTS", "store:{theirs}", "store:revision:ends")).Number.ShouldBe(0);
    }

    // Waits for three times the short lifetime without calling the store, because a call would remove the expired entries.
    private static Task WaitPastShortLifetimeAsync() => Task.Delay(60);

    private async Task<ILockLease> AcquireLeaseAsync(int number) =>
        await _locks.Mutex(number.ToString(CultureInfo.InvariantCulture), new LeaseOptions { Ttl = TimeSpan.FromHours(1) })
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    // Parses a line such as "cmdstat_mget:calls=12,usec=34".
    private async Task<int> GetMgetCountAsync()
    {
        var statistics = (await _redis.SendAsync("INFO", "commandstats")).Text!;
        var calls = statistics.Split("cmdstat_mget:calls=")[1].Split(',')[0];
        return int.Parse(calls, CultureInfo.InvariantCulture);
    }

    // Makes one read as a watch does, and returns the keys that have changed.
    private async Task<IEnumerable<string>> ReadAsWatchAsync(long after)
    {
        var query = new ChangeQuery([(KeyRange.All, ReadCursor.At(ChangePosition.EndOf(after)))], Limit: 100) { IsForWatches = true };
        return (await ((RedisStoreHistory)_store.History).ScanAsync(query, CancellationToken.None)).Changes.Select(change => change.Key);
    }
}
