using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Stores;

/// <summary>Tests the service with the Redis permissions that docs/operations/redis.md lists for it.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class PermissionTests
{
    private static readonly string[] DocumentedFeatures =
    [
        "administration", "elections", "versioned values", "lifetimes of versioned values", "listing versioned values",
        "history of versioned values", "lock service",
    ];

    [Fact]
    public async Task Service_works_with_only_the_documented_permissions()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync([.. DocumentedPermissions.SetUserRules, .. DocumentedFeatures.SelectMany(DocumentedPermissions.GetRowRules)]);
        string[] settings = ["Redis:KeyPrefix=locks", "Store:KeyPrefix=store", "Redis:OperationDeadline=00:00:30", "Store:OperationDeadline=00:00:30"];
        await using var service = await TestService.StartAsync(redis.Server, settings);
        await using var listeningInstance = await TestService.StartAsync(redis.Server, settings);
        await Eventually.BecomesTrueAsync(
            async () => (await redis.Administrator.SendAsync("PUBSUB", "NUMSUB", "locks:service:events")).Items[1].Number == 2,
            "both are subscribed");
        await using var events = await listeningInstance.Http.ListenAsync();

        var acquired = await service.Http.PostAsync("/v1/locks/order:1", new { owner = "job-7" }, ("Idempotency-Key", "once"));
        acquired.Status.ShouldBe(HttpStatusCode.Created, string.Join('\n', await redis.GetDenialsAsync("locks:", "store:")));
        (await service.Http.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync("/v1/request", ("Idempotency-Key", "never-sent"))).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.PutAsync("/v1/kv/settings", new { limit = 3 }, ("If-None-Match", "*"))).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.GetAsync("/v1/kv/settings")).Text.ShouldBe("""{"limit":3}""");
        (await service.Http.PostAsync("/v1/elections/billing", new { value = "http://10.0.0.7" })).Status.ShouldBe(HttpStatusCode.Created);

        (await service.Http.GetAsync("/v1/kv?prefix=set"))["count"].ShouldBe("1");
        (await service.Http.PutAsync("/v1/changes", new { maxVersions = 1 })).Status.ShouldBe(HttpStatusCode.NoContent);
        await using var changes = await service.Http.FollowAsync();
        (await service.Http.PutAsync("/v1/kv/code?ttl=20ms", 1, ("If-None-Match", "*"))).Status.ShouldBe(HttpStatusCode.Created);
        foreach (var type in new[] { "put", "delete" })
            (await changes.NextAsync()).ShouldNotBeNull().Type.ShouldBe(type);

        // This revision is close to the maximum of 2^53 - 1, so it's later than every change.
        (await service.Http.GetAsync("/v1/kv/settings?revision=9007199254740990")).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.DeleteAsync("/v1/changes?before=9007199254740990")).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync("/v1/changes?before=end")).Status.ShouldBe(HttpStatusCode.NoContent);

        (await events.NextAsync(2)).ShouldBe(["granted order:1", "released order:1"]);
        (await redis.GetDenialsAsync("locks:", "store:")).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/v1/kv")]
    [InlineData("/v1/locks")]
    public async Task Denied_Redis_command_is_reported_as_a_rejection(string route)
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(["~*", "&*", "+@all", "-scan"]);
        await using var service = await TestService.StartAsync(redis.Server, "Redis:OperationDeadline=00:00:30", "Store:OperationDeadline=00:00:30");

        var response = await service.Http.GetAsync(route);

        response.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response["title"].ShouldBe("Redis rejected a command");
    }

    [Fact]
    public async Task Acquisition_on_a_Redis_that_evicts_by_TTL_reports_the_setting()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.CliAsync("CONFIG", "SET", "maxmemory", "100mb");
        await redis.CliAsync("CONFIG", "SET", "maxmemory-policy", "volatile-ttl");
        await using var service = await TestService.StartAsync(redis, "Redis:OperationDeadline=00:00:30");

        var response = await service.Http.PostAsync("/v1/locks/order:1", new { owner = "job-7" });

        response.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response["detail"].ShouldNotBeNull().ShouldContain("maxmemory-policy");
    }
}
