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
    public async Task With_a_key_a_repeated_release_is_a_release(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var first = await service.Http.PostAsync("/v1/locks/a");
        var second = await service.Http.PostAsync("/v1/locks/b");
        var key = ("Idempotency-Key", "one-for-everything");

        (await service.Http.DeleteAsync(first.Lease, key)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync(first.Lease, key)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync(first.Lease, ("Idempotency-Key", "another"))).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.DeleteAsync(first.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.DeleteAsync(second.Lease, key)).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task A_lease_that_was_taken_away_before_is_gone_with_a_key_too(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var granted = await service.Http.PostAsync("/v1/locks/a");
        await service.Http.DeleteAsync("/v1/locks/a");

        for (var time = 0; time < 2; time++)
            (await service.Http.DeleteAsync(granted.Lease, ("Idempotency-Key", "k"))).Status.ShouldBe(HttpStatusCode.Gone);
    }
}
