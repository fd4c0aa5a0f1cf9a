using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using static RedisLocking.Server.Tests.Reserve.RedisMemoryHelpers;

namespace RedisLocking.Server.Tests.Reserve;

/// <summary>Tests that stored values can't use the memory that locks need.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class FullRedisTests
{
    private static readonly object Occurrence = new { occurrence = "2024-01-01T03:00:00Z" };

    [Fact]
    public async Task Redis_at_maxmemory_returns_store_full_and_existing_leases_keep_working()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(redis);
        var held = await service.Http.PostAsync("/v1/locks/held", new { ttl = "10m" });
        await service.CreateValueAsync("old");

        await redis.SetMaxMemoryAsync(1);

        await ShouldRejectWritesAsync(service, "maxmemory");
        foreach (var rejected in await Task.WhenAll(
                     service.Http.PostAsync("/v1/locks/a"),
                     service.Http.PostAsync("/v1/locks/b", new { permits = 2, wait = "30s" }),
                     service.Http.PostAsync("/v1/locks/c", body: null, ("Idempotency-Key", "c")),
                     service.Http.PostAsync("/v1/elections/d", new { value = "" })))
        {
            rejected.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
            rejected.Problem.ShouldBe("store-full");
            rejected.Headers["Retry-After"].ShouldBe("1");
            rejected["detail"].ShouldContain("maxmemory");
        }

        (await service.Http.GetAsync("/readyz")).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PutAsync(held.Lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await service.DeleteValueAsync("old")).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync(held.Lease, ("Idempotency-Key", "release"))).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Memory_limit_rejects_new_data_but_allows_locks_reads_and_deletes()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(redis, "Store:MemoryLimit=50%");
        var job = await service.Http.PostAsync("/v1/locks/job", new { ttl = "10m" });
        await service.Http.PostAsync($"{job.Lease}/job/begin", Occurrence);
        await service.CreateValueAsync("old");
        await service.Http.GetAsync("/v1/kv"); // The first listing builds the index, which would be rejected later.

        // Allocate a string of 20 MB.
        await redis.CliAsync("SETRANGE", "unrelated-key", "20000000", "x");

        // Two thirds of maxmemory are now in use, which exceeds the limit but leaves room for locks.
        var usedMemory = await redis.GetUsedMemoryAsync();
        await redis.SetMaxMemoryAsync(usedMemory * 3 / 2);

        await WaitUntilRejectedAsync(service);
        await ShouldRejectWritesAsync(service, "Store:MemoryLimit");
        var acquired = await service.Http.PostAsync("/v1/locks/new", body: null, ("Idempotency-Key", "new"));
        (await service.Http.PostAsync($"{acquired.Lease}/job/begin", Occurrence)).Status.ShouldBe(HttpStatusCode.InsufficientStorage);
        (await service.Http.PostAsync($"{job.Lease}/job/complete", Occurrence)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.PostAsync("/v1/elections/billing", new { value = "a" })).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.DeleteAsync("/v1/locks/new")).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.GetAsync("/v1/kv?prefix=old"))["count"].ShouldBe("1");
        (await service.Http.GetAsync("/v1/sequences/invoice")).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "get", key = "old" }, new { op = "delete", key = "old" } } })).Status
            .ShouldBe(HttpStatusCode.OK);

        await redis.CliAsync("DEL", "unrelated-key");
        (await service.CreateValueAsync("fits")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Burst_of_large_values_on_multiple_instances_leaves_memory_for_locks()
    {
        const int maxMemory = 40 * Megabyte;
        await using var redis = await RedisServer.StartAsync();
        await redis.SetMaxMemoryAsync(maxMemory);
        await using var firstInstance = await TestService.StartAsync(redis, "Store:MemoryLimit=75%");
        await using var secondInstance = await TestService.StartAsync(redis, "Store:MemoryLimit=75%");

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 60).Select(number => (number % 2 == 0 ? firstInstance : secondInstance).CreateValueAsync($"v{number}", Megabyte)));

        responses.Select(response => response.Status).Distinct().ShouldBe([HttpStatusCode.Created, HttpStatusCode.InsufficientStorage], ignoreOrder: true);
        responses.Where(response => response.Status != HttpStatusCode.Created).ShouldAllBe(response => response["detail"].Contains("Store:MemoryLimit"));
        (await redis.GetUsedMemoryAsync()).ShouldBeInRange(maxMemory / 2, maxMemory * 9 / 10);
        (await firstInstance.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    [Tier.System]
    public async Task Writes_are_rejected_when_one_cluster_primary_reaches_the_limit()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 2, withReplicas: false, nodeTimeout: TimeSpan.FromSeconds(30));
        await using var service = await TestService.StartAsync(
            [$"Redis:ConnectionString={cluster.ConnectionString}", "Store:MemoryLimit=10mb", .. TestService.LongDeadlines]);
        (await service.CreateValueAsync("old")).Status.ShouldBe(HttpStatusCode.Created);

        var slot = await cluster.GetSlotAsync("large");
        var primary = await cluster.GetPrimaryAsync(slot);

        // Allocate a string of 12 MB, which exceeds the limit on this primary only.
        await primary.CliAsync("SETRANGE", "large", "12000000", "x");

        await WaitUntilRejectedAsync(service);
        (await service.DeleteValueAsync("old")).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Absolute_limit_works_without_maxmemory_and_prevents_a_new_index()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloud);
        await using var service = await TestService.StartAsync(
            [$"Redis:ConnectionString={redis.ConnectionString}", "Store:MemoryLimit=10mb", .. TestService.LongDeadlines]);
        (await service.CreateValueAsync("old")).Status.ShouldBe(HttpStatusCode.Created);

        // Allocate a string of 12 MB, which exceeds the limit.
        await redis.Primaries[0].CliAsync("SETRANGE", "large", "12000000", "x");

        await WaitUntilRejectedAsync(service);
        (await service.Http.GetAsync("/v1/kv")).Problem.ShouldBe("store-full");
    }

    [Theory]
    [InlineData("+info", "75%", "reports no maxmemory")]
    [InlineData("-info", "1mb", "Grant the Redis user the +info permission")]
    public async Task Ineffective_memory_limit_is_reported_and_rejects_nothing(string permission, string limit, string expected)
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(["~*", "&*", "+@all", permission]);
        await using var service = await TestService.StartAsync(redis.Server, $"Store:MemoryLimit={limit}");

        (await service.CreateValueAsync("a", Megabyte)).Status.ShouldBe(HttpStatusCode.Created);

        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/service"))["storeWarning"].Contains(expected, StringComparison.Ordinal),
            "the status has the warning");
    }

    [Theory]
    [Tier.System]
    [InlineData("", HttpStatusCode.OK)]
    [InlineData("1gb", HttpStatusCode.BadRequest)]
    public async Task Transaction_reads_at_most_8_MB_when_a_memory_limit_is_set(string limit, HttpStatusCode expected)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(redis, $"Store:MemoryLimit={limit}");
        await service.CreateValueAsync("large", Megabyte);
        Task<ServiceResponse> ReadAndDeleteAsync(int reads, string key) =>
            service.Http.PostAsync("/v1/kv", new { then = Enumerable.Repeat(new { op = "get", key = "large" }, reads).Append(new { op = "delete", key }) });

        (await ReadAndDeleteAsync(8, "missing")).Status.ShouldBe(HttpStatusCode.OK);
        (await ReadAndDeleteAsync(9, "large")).Status.ShouldBe(expected);

        // A rejected transaction must not have deleted the value.
        (await service.Http.GetAsync("/v1/kv/large")).Status.ShouldBe(expected == HttpStatusCode.OK ? HttpStatusCode.NotFound : HttpStatusCode.OK);
    }

    // The service can cache the memory usage for one second.
    private static Task WaitUntilRejectedAsync(TestService service) =>
        Eventually.BecomesTrueAsync(
            async () => (await service.Http.PostAsync("/v1/sequences/until")).Status == HttpStatusCode.InsufficientStorage, "writes are rejected");

    private static async Task ShouldRejectWritesAsync(TestService service, string cause)
    {
        foreach (var rejected in await Task.WhenAll(
                     service.CreateValueAsync("new"),
                     service.Http.PostAsync(
                         "/v1/kv",
                         new
                         {
                             then = new[] { new { op = "transaction", transaction = new { then = new[] { new { op = "put", key = "new", value = 1 } } } } },
                         }),
                     service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "next", key = "invoice" } } }),
                     service.Http.PostAsync("/v1/sequences/invoice"),
                     service.Http.PutAsync("/v1/sequences/invoice", new { next = 7 }),
                     service.Http.PatchAsync("/v1/sequences/invoice", new { add = 7 })))
        {
            rejected.Status.ShouldBe(HttpStatusCode.InsufficientStorage, rejected.Text);
            rejected.Problem.ShouldBe("store-full", rejected.Text);
            rejected["detail"].ShouldContain(cause);
            rejected["detail"].ShouldContain("Delete values");
        }

        (await service.Http.GetAsync("/v1/kv/new")).Status.ShouldBe(HttpStatusCode.NotFound);
    }
}
