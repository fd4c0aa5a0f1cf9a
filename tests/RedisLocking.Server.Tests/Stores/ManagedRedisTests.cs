using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Optimistic;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Stores;

/// <summary>Tests managed Redis features: failover behind one endpoint, password rotation, and eviction policies.</summary>
[Tier.Redis]
public sealed class ManagedRedisTests
{
    [Fact]
    [Tier.System]
    public async Task Leases_and_events_keep_working_after_a_failover_behind_one_endpoint()
    {
        await using var redis = await SingleEndpointRedis.StartAsync();
        await using var service = await TestService.StartAsync([$"Redis:ConnectionString={redis.Proxy.Endpoint}", .. TestService.LongDeadlines]);
        var acquired = await service.Http.PostAsync("/v1/locks/held", new { ttl = "10m" });
        await service.Http.PutAsync("/v1/kv/a", 1);

        await redis.FailoverWithStaleReplicaAsync();

        (await service.Http.GetAsync("/readyz")).Status.ShouldBe(HttpStatusCode.OK);
        await Eventually.BecomesTrueAsync(
            async () => (await redis.InitialReplica.CliAsync("PUBSUB", "NUMSUB", "locks:service:events")).Items[1].Number == 1,
            "the idle service has subscribed to events on the new primary");
        await ShouldServeAsync(service, acquired);
    }

    [Fact]
    [Tier.System]
    public async Task Leases_survive_password_rotation()
    {
        await using var redis = await RedisServer.StartAsync(new RedisServerOptions { Password = "default user password" });
        using var password = await RotatingPassword.CreateAsync(redis);
        await using var service = await TestService.StartAsync(
            [$"Redis:ConnectionString={redis.Endpoint},user={RotatingPassword.User}", $"Redis:PasswordFile={password.FilePath}", .. TestService.LongDeadlines]);
        var acquired = await service.Http.PostAsync("/v1/locks/held", new { ttl = "10m" });

        for (var rotation = 0; rotation < 3; rotation++)
        {
            await password.RotateAsync();
            await Eventually.BecomesTrueAsync(
                async () => (await redis.CliAsync("PUBSUB", "NUMSUB", "locks:wake:forced")).Items[1].Number == 1, "the service has reauthenticated");
            await ShouldServeAsync(service, acquired);
        }
    }

    [Fact]
    [Tier.System]
    public async Task Lock_password_is_not_used_for_a_separate_store_connection()
    {
        using var password = await RotatingPassword.CreateAsync();
        await using var service = await TestService.StartAsync(
            "Redis:ConnectionString=127.0.0.1:1", $"Redis:PasswordFile={password.FilePath}", "Store:ConnectionString=127.0.0.1:1,defaultDatabase=1");

        service.Services.GetRequiredService<IOptions<RedisStoreOptions>>().Value.PasswordFile.ShouldBeNull();
    }

    [Theory]
    [InlineData("127.0.0.1:1", "Redis:PasswordFile cannot be used: the file 'missing' does not exist.")]
    [InlineData("", "Redis:PasswordFile is set, but Redis:ConnectionString is not.")]
    public async Task Startup_fails_with_an_unusable_password_file(string connectionString, string expected)
    {
        var exception = await Should.ThrowAsync<OptionsValidationException>(
            () => TestService.StartAsync($"Redis:ConnectionString={connectionString}", "Redis:PasswordFile=missing"));

        exception.Message.ShouldContain(expected);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Eviction_policy_produces_a_warning_and_the_service_stays_ready()
    {
        await using var redis = await RedisServer.StartAsync(
            new RedisServerOptions { ExtraArguments = ["--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru"] });
        await using var service = await TestService.StartAsync(redis);

        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/service"))["storeWarning"].Contains("maxmemory-policy volatile-lru", StringComparison.Ordinal),
            "the status has the warning");

        (await service.Http.GetAsync("/readyz")).Status.ShouldBe(HttpStatusCode.OK);
    }

    // Locks, values and idempotency records each use a separate connection.
    private static async Task ShouldServeAsync(TestService service, ServiceResponse acquired)
    {
        var name = $"{Guid.NewGuid():N}";
        (await service.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PostAsync($"/v1/locks/{name}", body: null, ("Idempotency-Key", name))).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.PutAsync($"/v1/kv/{name}", 1, ("If-None-Match", "*"))).Status.ShouldBe(HttpStatusCode.Created);
    }
}
