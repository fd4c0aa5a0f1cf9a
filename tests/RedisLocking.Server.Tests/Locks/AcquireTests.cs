using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests acquiring locks over HTTP, in memory and on Redis.</summary>
[Tier.Redis]
public sealed class AcquireTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Lock_can_be_acquired_renewed_and_released_and_rejects_a_second_caller(string store)
    {
        await using var service = await StartAsync(store);

        var acquired = await service.Http.PostAsync("/v1/locks/order:42", new { ttl = "20s", owner = "job-7" });
        acquired.Status.ShouldBe(HttpStatusCode.Created);
        acquired.Lease.ShouldBe($"/v1/leases/{acquired["lease"]}");
        acquired["name"].ShouldBe("order:42");
        acquired.Json.GetProperty("expiresIn").GetDouble().ShouldBe(20);

        var rejected = await service.Http.PostAsync("/v1/locks/order:42");
        rejected.Status.ShouldBe(HttpStatusCode.Conflict);
        rejected.Problem.ShouldBe("conflict");
        rejected.Headers["Retry-After"].ShouldBe("1");
        rejected.Headers["Content-Type"].ShouldStartWith("application/problem+json");

        foreach (var response in new[] { await service.Http.PutAsync(acquired.Lease), await service.Http.GetAsync(acquired.Lease) })
        {
            response.Status.ShouldBe(HttpStatusCode.OK);
            response.Token.ShouldBe(acquired.Token);
            response["owner"].ShouldBe("job-7");
            response.Json.GetProperty("expiresIn").GetDouble().ShouldBeInRange(0.001, 20);
            response.Text.ShouldNotContain(acquired["lease"]);
        }

        (await service.Http.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        foreach (var gone in new[]
        {
            await service.Http.DeleteAsync(acquired.Lease),
            await service.Http.PutAsync(acquired.Lease),
            await service.Http.GetAsync(acquired.Lease),
        })
        {
            gone.Status.ShouldBe(HttpStatusCode.Gone);
            gone.Problem.ShouldBe("lease-gone");
        }

        (await service.Http.PostAsync("/v1/locks/order:42")).Token.ShouldBeGreaterThan(acquired.Token);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Waiting_request_acquires_the_lock_on_release(string store)
    {
        await using var service = await StartAsync(store);
        var first = await service.Http.PostAsync("/v1/locks/order:42");
        var second = service.Http.PostAsync("/v1/locks/order:42", new { wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:42"))["waiters"] == "1", "the second request waits");

        (await service.Http.DeleteAsync(first.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);

        (await second).Status.ShouldBe(HttpStatusCode.Created);
        (await second).Token.ShouldBeGreaterThan(first.Token);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Client_that_disconnects_leaves_the_queue(string store)
    {
        await using var service = await StartAsync(store);
        var first = await service.Http.PostAsync("/v1/locks/order:42");
        using var disconnect = new CancellationTokenSource();
        var second = service.Http.SendAsync(HttpMethod.Post, "/v1/locks/order:42", new { wait = "50s" }, cancellationToken: disconnect.Token);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:42"))["waiters"] == "1", "the second request waits");

        await disconnect.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(second);

        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:42"))["waiters"] == "0", "the queue is empty");
        await service.Http.DeleteAsync(first.Lease);
        (await service.Http.PostAsync("/v1/locks/order:42")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Readers_share_a_lock_and_a_semaphore_limits_its_holders(string store)
    {
        await using var service = await StartAsync(store);

        (await service.Http.PostAsync("/v1/locks/catalog", new { mode = "read" })).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.PostAsync("/v1/locks/catalog", new { mode = "read" })).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.PostAsync("/v1/locks/catalog", new { mode = "write" })).Status.ShouldBe(HttpStatusCode.Conflict);

        (await service.Http.PostAsync("/v1/locks/smtp", new { permits = 2 })).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.PostAsync("/v1/locks/smtp", new { permits = 2 })).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.PostAsync("/v1/locks/smtp", new { permits = 2 })).Status.ShouldBe(HttpStatusCode.Conflict);

        var lockInfo = await service.Http.GetAsync("/v1/locks/smtp");
        lockInfo["type"].ShouldBe("semaphore");
        lockInfo["holderCount"].ShouldBe("2");
        lockInfo["permits"].ShouldBe("2");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Lease_expires_without_renewal(string store)
    {
        // The clock is frozen, so that an in-memory lease can't expire before the service returns it. Redis uses its own clock.
        var time = new ManualTime();
        await using var service = await TestService.StartAsync(store, redis, time);
        var acquired = await service.Http.PostAsync("/v1/locks/order:42", new { ttl = "100ms" });

        time.Advance(TimeSpan.FromMilliseconds(200));

        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync(acquired.Lease)).Status == HttpStatusCode.Gone, "the lease has expired");
    }

    private Task<TestService> StartAsync(string store) => store == "redis" ? TestService.StartAsync(redis.Server) : TestService.StartAsync();
}
