using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Servers;

/// <summary>Verifies that the response doesn't wait for Redis to confirm the release if <see cref="LockPolicy.ReleaseInBackground"/> is set.</summary>
[Tier.Redis]
public sealed class BackgroundReleaseTests
{
    private static readonly LockPolicy InBackground = new() { ReleaseInBackground = true };

    [Fact]
    [Tier.System]
    public async Task Background_release_does_not_delay_the_response_or_reject_the_next_request()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(redis.Port);
        await using var app = await StartAsync(network.Endpoint, app =>
        {
            app.MapGet("/first", network.HoldRequests).RequireLock("a", InBackground);
            app.MapGet("/next", () => "done").RequireLock("a");
        });

        // The handler makes the proxy hold back all further Redis commands, including the release.
        await app.Http.GetStringAsync("first").WithTestTimeout();

        // The response has arrived although the lock's key still exists in Redis.
        (await redis.CliAsync("EXISTS", "locks:{a}")).Number.ShouldBe(1);
        var next = app.Http.GetStringAsync("next");
        network.PassRequests();
        (await next.WithTestTimeout()).ShouldBe("done");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task Lost_lease_that_a_background_release_detects_is_logged()
    {
        await using var redis = await RedisServer.StartAsync();

        // The handler deletes the lock's key to simulate a lost lease, and returns the number of deleted keys.
        await using var app = await StartAsync(
            redis.ConnectionString, app => app.MapGet("/", async () => (await redis.CliAsync("DEL", "locks:{a}")).Number).RequireLock("a", InBackground));

        (await app.Http.GetStringAsync("").WithTestTimeout()).ShouldBe("1");

        await Eventually.BecomesTrueAsync(
            () => app.Logs.FromLibrary(LogLevel.Warning).Any(line => line.Text.Contains("was lost before the request ended", StringComparison.Ordinal)),
            "the loss is logged");
    }

    private static Task<TestApp> StartAsync(string connectionString, Action<WebApplication> map) =>
        TestApp.StartAsync(map, services: services => services.AddRedisLocksOn(connectionString, operationDeadline: TimeSpan.FromMinutes(1)));
}
