using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Tests withdrawing an acquire request whose outcome the client doesn't know.</summary>
[Tier.Redis]
public sealed class WithdrawalTests(RedisServerFixture redis)
{
    private static readonly (string, string) Key = ("Idempotency-Key", "k");

    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Withdrawal_releases_the_lock_without_its_minimum_hold(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        (await service.Http.PostAsync("/v1/locks/a", new { minHold = "1h" }, Key)).Status.ShouldBe(HttpStatusCode.Created);

        (await service.Http.DeleteAsync("/v1/request", Key)).Status.ShouldBe(HttpStatusCode.NoContent);

        var next = await service.Http.PostAsync("/v1/locks/a");

        // A retry of the withdrawal must not release the lock of the next holder.
        (await service.Http.DeleteAsync("/v1/request", Key)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.PutAsync(next.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Request_that_arrives_after_its_withdrawal_acquires_nothing(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);

        (await service.Http.DeleteAsync("/v1/request", Key)).Status.ShouldBe(HttpStatusCode.NoContent);

        (await service.Http.PostAsync("/v1/locks/a", body: null, Key)).Problem.ShouldBe("lease-gone");
        (await service.Http.PostAsync("/v1/elections/a", new { value = "me" }, Key)).Problem.ShouldBe("lease-gone");
        (await service.Http.GetAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Theory]
    [Tier.System]
    [MemberData(nameof(Stores))]
    public async Task Withdrawn_request_that_is_still_waiting_does_not_keep_the_lock(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var held = await service.Http.PostAsync("/v1/locks/a");
        var waiting = service.Http.PostAsync("/v1/locks/a", new { wait = "50s", minHold = "1h" }, Key);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the request waits");

        (await service.Http.DeleteAsync("/v1/request", Key)).Problem.ShouldBe("request-in-progress");
        await service.Http.DeleteAsync(held.Lease);

        (await waiting).Problem.ShouldBe("lease-gone");
        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Withdrawal_requires_an_idempotency_key()
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.DeleteAsync("/v1/request"))["detail"].ShouldContain("Idempotency-Key");
    }
}
