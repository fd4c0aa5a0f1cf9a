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
    public async Task A_retry_has_the_lease_that_the_first_request_had(string store)
    {
        await using var service = await StartAsync(store);
        var key = ("Idempotency-Key", Guid.NewGuid().ToString());

        var first = await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key);
        var again = await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key);

        again.Status.ShouldBe(HttpStatusCode.Created);
        again["lease"].ShouldBe(first["lease"]);
        again.Token.ShouldBe(first.Token);
        (await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, ("Idempotency-Key", "another"))).Status.ShouldBe(HttpStatusCode.Conflict);

        await service.Http.DeleteAsync(first.Lease);
        (await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key)).Status.ShouldBe(HttpStatusCode.Gone);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task The_same_key_for_another_request_is_refused(string store)
    {
        await using var service = await StartAsync(store);
        var key = ("Idempotency-Key", "k");
        await service.Http.PostAsync("/v1/locks/order:1", body: null, key);

        foreach (var other in new[]
        {
            await service.Http.PostAsync("/v1/locks/order:2", body: null, key),
            await service.Http.PostAsync("/v1/locks/order:1", new { ttl = "20s" }, key),
        })
        {
            other.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
            other.Problem.ShouldBe("idempotency-mismatch");
        }
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task A_retry_while_the_first_request_waits_is_told_so_and_one_after_a_conflict_asks_anew(string store)
    {
        await using var service = await StartAsync(store);
        var held = await service.Http.PostAsync("/v1/locks/order:1");
        var key = ("Idempotency-Key", "k");
        var waiting = service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s" }, key);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:1"))["waiters"] == "1", "the request waits");

        var meanwhile = await service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s" }, key);
        meanwhile.Status.ShouldBe(HttpStatusCode.Conflict);
        meanwhile.Problem.ShouldBe("request-in-progress");
        (await service.Http.PostAsync("/v1/locks/order:1", body: null, ("Idempotency-Key", "other"))).Problem.ShouldBe("conflict");

        await service.Http.DeleteAsync(held.Lease);
        var granted = await waiting;
        granted.Status.ShouldBe(HttpStatusCode.Created);
        await service.Http.DeleteAsync(granted.Lease);
        (await service.Http.PostAsync("/v1/locks/order:1", body: null, ("Idempotency-Key", "other"))).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Any_replica_repeats_the_answer_and_the_store_cannot_read_it()
    {
        var prefix = Guid.NewGuid().ToString("N");
        await using var one = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await using var other = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        var key = ("Idempotency-Key", "6f1b-secret");

        var first = await one.Http.PostAsync("/v1/locks/order:1", body: null, key);
        var again = await other.Http.PostAsync("/v1/locks/order:1", body: null, key);

        again["lease"].ShouldBe(first["lease"]);
        using var client = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        await Task.Yield();
        foreach (var stored in client.GetServer(client.GetEndPoints()[0]).Keys(pattern: $"{prefix}*").ToList())
        {
            ((string)stored!).ShouldNotContain("6f1b-secret");
            if (((string)stored!).Contains("idempotency", StringComparison.Ordinal))
                ((string)(await client.GetDatabase().StringGetAsync(stored))!).ShouldNotContain(first["lease"]);
        }
    }

    /// <remarks>Redis writes the record after the service has timed out, and before the client retries.</remarks>
    [Fact]
    [Tier.System]
    public async Task A_request_that_was_noted_too_late_can_be_sent_again()
    {
        await using var own = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(own, TestService.ShortDeadline);
        var key = ("Idempotency-Key", "k");
        (await service.Http.PostAsync("/v1/locks/order:1", body: null, ("Idempotency-Key", "other"))).Status.ShouldBe(HttpStatusCode.Created);
        own.Pause();
        (await service.Http.PostAsync("/v1/locks/order:2", body: null, key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        own.Resume();

        Answer? again = null;
        await Eventually.BecomesTrueAsync(
            async () => (again = await service.Http.PostAsync("/v1/locks/order:2", body: null, key)).Status != HttpStatusCode.ServiceUnavailable,
            "Redis is available");

        again!.Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a b")]
    public async Task A_key_that_is_none_is_a_bad_request(string key)
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", key))).Status.ShouldBe(HttpStatusCode.BadRequest);
        (await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", new string('a', 256)))).Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData("k", "\"k\"")]
    [InlineData("\"\"", "\"\"\"\"")]
    public async Task A_key_is_the_same_with_and_without_quotes(string plain, string quoted)
    {
        await using var service = await TestService.StartAsync();

        var first = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", plain));
        var again = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", quoted));

        first.Status.ShouldBe(HttpStatusCode.Created);
        again["lease"].ShouldBe(first["lease"]);
    }

    [Fact]
    public async Task A_record_that_cannot_be_read_makes_its_key_unavailable()
    {
        var prefix = Guid.NewGuid().ToString("N");
        await using var service = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "k"));
        var record = (await redis.Server.CliAsync("KEYS", $"{prefix}:service:idempotency:*")).Texts.ShouldHaveSingleItem()!;
        await redis.Server.CliAsync("SET", record, new string('x', 100));

        var again = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "k"));

        again.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        again["detail"].ShouldContain("cannot be read");
    }

    private Task<TestService> StartAsync(string store) => store == "redis" ? TestService.StartAsync(redis.Server) : TestService.StartAsync();
}
