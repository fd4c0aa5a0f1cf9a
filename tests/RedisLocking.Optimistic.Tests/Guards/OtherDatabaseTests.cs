using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Guards;

/// <summary>Tests a store and a lock in different logical databases, which one transaction can't access together.</summary>
[Tier.Redis]
public sealed class OtherDatabaseTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task Lease_guard_in_another_database_throws_an_error_with_both_database_numbers()
    {
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = $"{redis.Server.ConnectionString},defaultDatabase=1", OperationDeadline = TestTimeouts.ServerCall });
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30)).WithTestTimeout();

        var exception = await Should.ThrowAsync<ArgumentException>(async () => await store.Txn().If(lease.IsHeld()).Then(Op.Put("a", 1)).CommitAsync());

        exception.Message.ShouldContain("'order:42' is in the logical database 1 of its server, and the store is in 0");
    }
}
