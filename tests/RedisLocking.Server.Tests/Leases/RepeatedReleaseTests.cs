using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Leases;

/// <summary>Tests release requests that are retried after a lost response.</summary>
[Tier.Redis]
public sealed class RepeatedReleaseTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Release_retried_with_the_same_idempotency_key_returns_204(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var first = await service.Http.PostAsync("/v1/locks/a");
        var second = await service.Http.PostAsync("/v1/locks/b");
        var key = ("Idempotency-Key", "one-for-everything");

        (await service.Http.DeleteAsync(first.Lease, key)).Status.ShouldBe(HttpStatusCode.NoContent);

        // Only a retry with the same key is recognized as a duplicate.
        (await service.Http.DeleteAsync(first.Lease, key)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync(first.Lease, ("Idempotency-Key", "another"))).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.DeleteAsync(first.Lease)).Status.ShouldBe(HttpStatusCode.Gone);

        // The same key can be used for another lease.
        (await service.Http.DeleteAsync(second.Lease, key)).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Release_of_a_force_released_lease_returns_410_even_with_an_idempotency_key(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var acquired = await service.Http.PostAsync("/v1/locks/a");

        // Force-release the lock. Both the release and its retry must then report the loss.
        await service.Http.DeleteAsync("/v1/locks/a");

        for (var attempt = 0; attempt < 2; attempt++)
            (await service.Http.DeleteAsync(acquired.Lease, ("Idempotency-Key", "k"))).Status.ShouldBe(HttpStatusCode.Gone);
    }
}
