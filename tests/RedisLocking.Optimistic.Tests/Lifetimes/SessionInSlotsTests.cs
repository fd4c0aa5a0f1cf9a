using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Tests entries in multiple hash slots that are bound to one session.</summary>
[Tier.System]
public sealed class SessionInSlotsTests : IAsyncLifetime
{
    private static readonly TimeSpan LongDeadline = TimeSpan.FromSeconds(30);
    private static readonly string[] Keys = ["node:1", "node:2", "{g}:a", "{g}:b"];

    private VendorRedis _redis = null!;
    private RedisVersionedStore _store = null!;
    private RedisLockProvider _locks = null!;

    public async ValueTask InitializeAsync()
    {
        _redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);
        _store = new RedisVersionedStore(new RedisStoreOptions { ConnectionString = _redis.ConnectionString, OperationDeadline = LongDeadline });
        _locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = _redis.ConnectionString, OperationDeadline = LongDeadline });
    }

    public async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        await _store.DisposeAsync();
        await _redis.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Entries_in_all_slots_expire_when_the_session_is_closed_or_its_process_crashes(bool closes)
    {
        // Connect and warm up first, so that the first calls don't delay the renewal of a session with a short TTL.
        await using (var warmUpSession = await _locks.OpenSessionAsync(TimeSpan.FromSeconds(60)))
        {
            await _store.PutAsync("warm-up", 1, Lifetime.Of(warmUpSession));
            await CountAsync();
        }

        // In the crash case, the session must expire during the test, so it has a short TTL.
        var session = await _locks.OpenSessionAsync(TimeSpan.FromSeconds(closes ? 60 : 5));
        await Task.WhenAll(Keys.Select(key => _store.PutAsync(key, 1, Lifetime.Of(session)).AsTask()));
        (await CountAsync()).ShouldBe(4);
        (await _locks.Administration.ListAllAsync().ToListAsync()).ShouldBeEmpty();

        if (closes)
            await session.CloseAsync();
        else
            _locks.Dispose();

        await Eventually.BecomesTrueAsync(async () => await CountAsync() == 0, "the entries have expired");
        foreach (var key in (string[])["node:1", "node:3"])
            await Should.ThrowAsync<LockLostException>(async () => await _store.PutAsync(key, 1, Lifetime.Of(session)));
    }

    [Fact]
    public async Task Session_is_lost_if_its_key_is_missing_on_one_shard()
    {
        await using var session = await _locks.OpenSessionAsync(TimeSpan.FromSeconds(60));
        await _store.PutAsync("node:1", 1, Lifetime.Of(session));
        var sessionKey = (await _redis.Primaries[0].CliAsync("KEYS", "locks:session:{session:*:*}")).Texts.ShouldHaveSingleItem()!;

        await _redis.Primaries[0].CliAsync("DEL", sessionKey);
        _redis.Proxies[0].DropConnections();

        await session.Lost.WaitForCancellationAsync();
    }

    private async Task<int> CountAsync()
    {
        var entries = await Task.WhenAll(Keys.Select(key => _store.GetAsync<int>(key).AsTask()));
        return entries.Count(entry => entry is not null);
    }
}
