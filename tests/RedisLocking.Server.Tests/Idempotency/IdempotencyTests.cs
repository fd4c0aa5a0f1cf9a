using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Tests requests that are retried with an idempotency key.</summary>
[Tier.Redis]
public sealed class IdempotencyTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Retry_returns_the_lease_of_the_first_request(string store)
    {
        await using var service = await StartAsync(store);
        var key = ("Idempotency-Key", Guid.NewGuid().ToString());

        var first = await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key);
        var retry = await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key);

        retry.Status.ShouldBe(HttpStatusCode.Created);
        retry["lease"].ShouldBe(first["lease"]);
        retry.Token.ShouldBe(first.Token);
        (await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, ("Idempotency-Key", "another"))).Status.ShouldBe(HttpStatusCode.Conflict);

        await service.Http.DeleteAsync(first.Lease);
        (await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key)).Status.ShouldBe(HttpStatusCode.Gone);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Reusing_an_idempotency_key_for_a_different_request_returns_422(string store)
    {
        await using var service = await StartAsync(store);
        var key = ("Idempotency-Key", "k");
        await service.Http.PostAsync("/v1/locks/order:1", body: null, key);

        foreach (var mismatch in new[]
        {
            await service.Http.PostAsync("/v1/locks/order:2", body: null, key),
            await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key),
        })
        {
            mismatch.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
            mismatch.Problem.ShouldBe("idempotency-mismatch");
        }
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Retry_gets_409_while_the_first_request_waits_and_runs_again_after_a_conflict(string store)
    {
        await using var service = await StartAsync(store);
        var held = await service.Http.PostAsync("/v1/locks/order:1");
        var key = ("Idempotency-Key", "k");
        var waiting = service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s" }, key);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:1"))["waiters"] == "1", "the request waits");

        var duplicate = await service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s" }, key);
        duplicate.Status.ShouldBe(HttpStatusCode.Conflict);
        duplicate.Problem.ShouldBe("request-in-progress");

        // A request with another key fails with a conflict. That result isn't stored, so its retry at the end of the test succeeds.
        (await service.Http.PostAsync("/v1/locks/order:1", body: null, ("Idempotency-Key", "other"))).Problem.ShouldBe("conflict");

        await service.Http.DeleteAsync(held.Lease);
        var acquired = await waiting;
        acquired.Status.ShouldBe(HttpStatusCode.Created);
        await service.Http.DeleteAsync(acquired.Lease);
        (await service.Http.PostAsync("/v1/locks/order:1", body: null, ("Idempotency-Key", "other"))).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Any_instance_replays_the_response_and_Redis_stores_no_secret_in_plain_text()
    {
        var prefix = Guid.NewGuid().ToString("N");
        await using var firstInstance = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await using var secondInstance = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        var key = ("Idempotency-Key", "6f1b-secret");

        var first = await firstInstance.Http.PostAsync("/v1/locks/order:1", body: null, key);
        var retry = await secondInstance.Http.PostAsync("/v1/locks/order:1", body: null, key);

        retry["lease"].ShouldBe(first["lease"]);
        using var client = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        await Task.Yield(); // Don't run the blocking key scan on the thread that completed the connection.
        var storedKeys = client.GetServer(client.GetEndPoints()[0]).Keys(pattern: $"{prefix}*").ToList();
        foreach (var storedKey in storedKeys)
        {
            var keyName = (string)storedKey!;
            keyName.ShouldNotContain("6f1b-secret");
            if (keyName.Contains("idempotency", StringComparison.Ordinal))
            {
                var storedValue = await client.GetDatabase().StringGetAsync(storedKey);
                ((string)storedValue!).ShouldNotContain(first["lease"]);
            }
        }
    }

    /// <remarks>Redis writes the record after the service has timed out, and before the client retries.</remarks>
    [Fact]
    [Tier.System]
    public async Task Request_whose_record_was_written_after_a_timeout_can_be_retried()
    {
        await using var dedicatedRedis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(dedicatedRedis, TestService.ShortDeadline);
        var key = ("Idempotency-Key", "k");

        // Complete one request first, so that the service is connected before Redis is paused.
        (await service.Http.PostAsync("/v1/locks/order:1", body: null, ("Idempotency-Key", "other"))).Status.ShouldBe(HttpStatusCode.Created);
        dedicatedRedis.Pause();
        (await service.Http.PostAsync("/v1/locks/order:2", body: null, key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        dedicatedRedis.Resume();

        ServiceResponse? retry = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                retry = await service.Http.PostAsync("/v1/locks/order:2", body: null, key);
                return retry.Status != HttpStatusCode.ServiceUnavailable;
            },
            "Redis is available");

        retry!.Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a b")]
    public async Task Invalid_idempotency_key_returns_400(string key)
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", key))).Status.ShouldBe(HttpStatusCode.BadRequest);
        (await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", new string('a', 256)))).Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData("k", "\"k\"")]
    [InlineData("\"\"", "\"\"\"\"")]
    public async Task Quoted_and_unquoted_idempotency_keys_are_equal(string plain, string quoted)
    {
        await using var service = await TestService.StartAsync();

        var first = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", plain));
        var retry = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", quoted));

        first.Status.ShouldBe(HttpStatusCode.Created);
        retry["lease"].ShouldBe(first["lease"]);
    }

    [Fact]
    public async Task Unreadable_idempotency_record_returns_503()
    {
        var prefix = Guid.NewGuid().ToString("N");
        await using var service = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "k"));
        var record = (await redis.Server.CliAsync("KEYS", $"{prefix}:service:idempotency:*")).Texts.ShouldHaveSingleItem()!;

        // Overwrite the record with data that the service can't decrypt.
        await redis.Server.CliAsync("SET", record, new string('x', 100));

        var retry = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "k"));

        retry.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        retry["detail"].ShouldContain("cannot be read");
    }

    private Task<TestService> StartAsync(string store) => store == "redis" ? TestService.StartAsync(redis.Server) : TestService.StartAsync();
}
