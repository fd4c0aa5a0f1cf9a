using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Servers;

/// <summary>Verifies that requests complete within the operation deadline if Redis stops responding.</summary>
[Tier.System]
public sealed class OutageTests
{
    [Fact]
    public async Task Request_returns_503_or_proceeds_according_to_its_policy_if_Redis_hangs()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var app = await StartAsync(redis);

        // Verify that requests succeed before the outage.
        (await app.Http.GetAsync("closed")).StatusCode.ShouldBe(HttpStatusCode.OK);

        redis.Pause();
        using var closed = await app.Http.GetAsync("closed").WithTestTimeout();
        using var open = await app.Http.GetAsync("open").WithTestTimeout();
        redis.Resume();

        await closed.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        open.StatusCode.ShouldBe(HttpStatusCode.OK);
        app.Logs.FromLibrary(LogLevel.Warning).Select(line => line.Id).ShouldBe([LogEventIds.RejectedAsUnavailable, LogEventIds.ProceedsWithoutLock]);
    }

    [Fact]
    public async Task Application_starts_and_returns_503_if_Redis_is_not_running()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.KillAsync();
        await using var app = await StartAsync(redis);

        using var response = await app.Http.GetAsync("closed").WithTestTimeout();

        await response.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task Response_is_sent_even_if_Redis_hangs_during_the_request()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var app = await StartAsync(redis);

        // The handler pauses Redis, so the lock can't be released.
        using var response = await app.Http.GetAsync("stops").WithTestTimeout();
        redis.Resume();

        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("could not be released");
    }

    private static Task<TestApp> StartAsync(RedisServer redis) => TestApp.StartAsync(
        app =>
        {
            app.MapGet("/closed", () => "done").RequireLock("a");
            app.MapGet("/open", () => "done").RequireLock("a", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
            app.MapGet("/stops", () =>
            {
                redis.Pause();
                return "done";
            }).RequireLock("a");
        },
        services: services => services.AddRedisLocksOn(redis.ConnectionString, operationDeadline: TimeSpan.FromSeconds(8)));
}
