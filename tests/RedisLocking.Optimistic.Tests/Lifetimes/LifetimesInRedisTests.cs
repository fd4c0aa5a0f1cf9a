using System.Globalization;
using RedisLocking.Optimistic.Tests.Listing;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Tests entry lifetimes in Redis with other clients, crashed holders, and many simultaneous expirations.</summary>
[Tier.Redis]
public sealed class LifetimesInRedisTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private static readonly Lifetime ShortLifetime = Lifetime.Of(TimeSpan.FromMilliseconds(20));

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
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
        _locks.Dispose();
    }

    [Fact]
    public async Task First_release_is_rejected_only_while_an_entry_has_a_lifetime()
    {
        await _store.PutAsync("a", 1, Lifetime.Of(TimeSpan.FromHours(1)));
        await Should.ThrowAsync<RedisErrorException>(() => FirstRelease.PutAsync(_redis, "a", "2"));

        await _store.DeleteAsync("a");

        // The next call detects that no entry has a lifetime, and removes the marker that the first release rejects.
        await _store.GetAsync<int>("a");

        await FirstRelease.PutAsync(_redis, "a", "3");
        (await _store.GetAsync<int>("a"))!.Value.ShouldBe(3);

        // These keys list the entries that have a lifetime, and their leases.
        (await _redis.SendAsync("EXISTS", "store:revision:ends", "store:revision:leases")).Number.ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task Entries_that_expire_together_are_all_absent_and_each_expiration_is_recorded_once()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await _store.PutAsync("last", 0)).ModifyRevision;
        string[] keys = [.. Enumerable.Range(0, 350).Select(number => $"{{g}}:{number.ToString(CultureInfo.InvariantCulture)}")];
        await _store.Txn().Then([.. keys.Select(key => Op.Put(key, 1, ShortLifetime))]).CommitAsync();
        await Task.Delay(60); // Three times the lifetime. Polling the store would remove the expired entries.

        // Each call removes some of the expired entries, always including the entries that it accesses.
        (await _store.GetAsync<int>(keys[^1])).ShouldBeNull();
        (await _redis.SendAsync("ZCARD", "store:revision:ends")).Number.ShouldBeGreaterThan(0);
        (await _store.CountAsync(KeyRange.Group("g"))).ShouldBe(0);
        (await _store.Group("g").GetVersionAsync()).ShouldBe(0);

        var expirations = await _store.ListChangesAsync<int>(KeyRange.Group("g"), startRevision).Where(change => change.Entry is null).ToListAsync();
        expirations.Select(change => change.Key).ShouldBe(keys, ignoreOrder: true);
        expirations.Select(change => change.Revision).ShouldBeInOrder();
    }

    [Fact]
    public async Task Watch_receives_many_expirations_without_any_other_call()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        var puts = Enumerable.Range(0, 350).Select(number => Op.Put($"{number}", 1, ShortLifetime));
        var putRevision = (await _store.Txn().Then([.. puts]).CommitAsync()).Revision;

        var expirations = await _store.WatchAsync<int>(KeyRange.All, putRevision).Take(350).ToListAsync().AsTask().WithTestTimeout();

        expirations.Select(change => change.Key).Distinct().Count().ShouldBe(350);
    }

    [Fact]
    public async Task Entry_expires_when_its_lock_is_deleted_in_Redis()
    {
        await using var lease = await _locks.Mutex("worker").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await _store.PutAsync("a", 1, Lifetime.Of(lease));
        (await _store.GetAsync<int>("a")).ShouldNotBeNull();

        await _redis.SendAsync("DEL", "locks:{worker}");

        (await _store.GetAsync<int>("a")).ShouldBeNull();
        (await _store.CountAsync(KeyRange.All)).ShouldBe(0);
    }

    [Fact]
    public async Task Reader_still_holds_the_lock_until_its_process_is_notified_of_the_upgrade()
    {
        await using var reader = await _locks.ReadLock("worker").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await _store.PutAsync("a", 1, Lifetime.Of(reader));

        // Simulate an upgrade that Redis has granted, but that the process hasn't accepted or abandoned yet. The ID of an upgrade includes the
        // number of its reader, so the read lease ".../42r" is replaced with ".../999u42".
        var numberStart = reader.LeaseId.LastIndexOf('/') + 1;
        var idPrefix = reader.LeaseId[..numberStart];
        var readerNumber = reader.LeaseId[numberStart..^1];
        await _redis.SendAsync("DEL", "locks:{worker}");
        await _redis.SendAsync("ZADD", "locks:{worker}", "99999999999999", $"{idPrefix}999u{readerNumber}");

        (await _store.GetAsync<int>("a")).ShouldNotBeNull();
        (await _store.Txn().If(reader.IsHeld()).CommitAsync()).Succeeded.ShouldBeTrue();

        // The entry expires when neither the reader nor its upgrade holds the lock.
        await _redis.SendAsync("DEL", "locks:{worker}");
        (await _store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Full_server_still_removes_expired_entries()
    {
        await _store.History.EnableAsync(new HistoryLimits());
        await _store.PutAsync("{g}:a", 1, ShortLifetime);

        // Lower the memory limit, so that the server is full and rejects writes.
        await _redis.SendAsync("CONFIG", "SET", "maxmemory", "1");
        try
        {
            await Eventually.BecomesTrueAsync(async () => await _store.GetAsync<int>("{g}:a") is null, "the entry has expired");
        }
        finally
        {
            await _redis.SendAsync("CONFIG", "SET", "maxmemory", "0");
        }
    }

    [Fact]
    [Tier.System]
    public async Task Expiration_does_not_delete_a_key_that_another_client_has_overwritten()
    {
        await _store.PutAsync("a", 1, ShortLifetime);
        await _store.PutAsync("b", 1, ShortLifetime);

        // Another client overwrites the key of "a" and deletes the key of "b".
        await _redis.SendAsync("SET", "store:{a}", "text");
        await _redis.SendAsync("DEL", "store:{b}");
        await Task.Delay(60); // Three times the lifetime. Polling the store would remove the expired entries.

        // A call for another key processes both expired entries.
        (await _store.PutAsync("c", 1)).Value.ShouldBe(1);

        (await _redis.SendAsync("GET", "store:{a}")).Text.ShouldBe("text");
        (await _redis.SendAsync("EXISTS", "store:revision:ends")).Number.ShouldBe(0);
    }
}
