using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests the SETNX pattern, which inserts a value with a TTL only if the key doesn't exist.</summary>
public sealed class SetnxTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Value_with_a_TTL_is_inserted_only_if_its_key_is_absent()
    {
        async Task<bool> InsertIfNotExistsAsync<T>(IVersionedStore store, string key, TimeSpan ttl, T value) =>
            (await store.Txn().If(Compare.Absent(key)).Then(Op.Put(key, value, Lifetime.Of(ttl))).CommitAsync()).Succeeded;

        (await InsertIfNotExistsAsync(StoreA, "registration:ann", TimeSpan.FromMinutes(1), new { Server = "a" })).ShouldBeTrue();
        (await InsertIfNotExistsAsync(StoreB, "registration:ann", TimeSpan.FromMinutes(1), new { Server = "b" })).ShouldBeFalse();

        await StoreA.DeleteAsync("registration:ann");
        (await InsertIfNotExistsAsync(StoreB, "registration:ann", TimeSpan.FromMinutes(1), new { Server = "b" })).ShouldBeTrue();
    }
}
