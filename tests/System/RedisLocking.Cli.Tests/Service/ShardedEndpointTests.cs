using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Service;

/// <summary>Tests the tool and the lock service with a sharded endpoint that appears as a single server.</summary>
[Extended]
public sealed class ShardedEndpointTests
{
    [Fact]
    public async Task Tool_and_service_share_locks_and_store_values_on_a_sharded_endpoint()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);
        await using var service = await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}");
        await using var run = Redislock.Start(redis.ConnectionString, "run", "--key", "both", "--", "sh", "-c", "echo held; read -r line");
        await run.NextLineAsync();

        (await service.RunAsync("run", "--key", "both", "--", "true")).ExitCode.ShouldBe(ExitStatus.Conflict);
        (await service.RunAsync("list")).Output.ShouldContain("both");
        await run.WriteAsync("end\n");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(0);
        (await service.RunAsync("run", "--key", "both", "--", "true")).ExitCode.ShouldBe(0);

        using var http = new HttpClient { BaseAddress = new Uri(service.Address) };
        using var put = new HttpRequestMessage(HttpMethod.Put, "/v1/kv/limit") { Content = JsonContent.Create(4711), Headers = { { "If-None-Match", "*" } } };
        (await http.SendAsync(put)).EnsureSuccessStatusCode();
        (await http.GetStringAsync("/v1/kv/limit")).ShouldContain("4711");
    }
}
