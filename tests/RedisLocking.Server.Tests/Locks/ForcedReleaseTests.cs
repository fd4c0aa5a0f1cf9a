using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests force-release requests, including duplicates that a proxy can send.</summary>
[Tier.Redis]
public sealed class ForcedReleaseTests(RedisServerFixture redis)
{
    public static TheoryData<string, bool> Requests => new() { { "memory", true }, { "memory", false }, { "redis", true }, { "redis", false } };

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Duplicate_force_release_does_not_affect_the_next_holder(string store, bool specifiesLease)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });
        var waiting = service.Http.PostAsync("/v1/locks/a", new { ttl = "10m", wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the request waits");
        var status = await service.Http.GetAsync("/v1/locks/a");
        var holderLeaseId = status.Json.GetProperty("holders")[0].GetProperty("leaseId").GetString()!;
        var path = specifiesLease ? $"/v1/locks/a?lease={Uri.EscapeDataString(holderLeaseId)}" : "/v1/locks/a";

        var forced = await service.Http.DeleteAsync(path);
        var next = await waiting;
        var duplicate = await service.Http.DeleteAsync(path);

        forced.Status.ShouldBe(HttpStatusCode.OK);
        duplicate.Status.ShouldBe(HttpStatusCode.OK);
        duplicate.Token.ShouldBe(forced.Token);
        forced.Json.TryGetProperty("repeated", out _).ShouldBeFalse();
        duplicate.Json.GetProperty("repeated").GetBoolean().ShouldBeTrue();
        (await service.Http.PutAsync(next.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Force_release_of_a_lease_that_does_not_hold_the_lock_returns_410()
    {
        await using var service = await TestService.StartAsync();
        var acquired = await service.Http.PostAsync("/v1/locks/a");

        var rejected = await service.Http.DeleteAsync("/v1/locks/a?lease=another");

        rejected.Status.ShouldBe(HttpStatusCode.Gone);
        rejected.Problem.ShouldBe("lease-gone");
        (await service.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }
}
