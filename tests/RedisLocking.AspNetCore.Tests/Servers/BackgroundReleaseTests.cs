using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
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
    public async Task The_response_is_sent_before_Redis_has_the_release_and_the_next_request_is_not_refused()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(redis.Port);
        await using var app = await StartAsync(network.Endpoint, app =>
        {
            app.MapGet("/first", network.HoldRequests).RequireLock("a", InBackground);
            app.MapGet("/next", () => "done").RequireLock("a");
        });

        await app.Http.GetStringAsync("first").WithPatience();

        (await redis.CliAsync("EXISTS", "locks:{a}")).Number.ShouldBe(1);
        var next = app.Http.GetStringAsync("next");
        network.PassRequests();
        (await next.WithPatience()).ShouldBe("done");
        app.Logs.Ours(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_loss_that_only_the_answer_reveals_is_still_logged_with_its_route()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var app = await StartAsync(
            redis.ConnectionString, app => app.MapGet("/", async () => (await redis.CliAsync("DEL", "locks:{a}")).Number).RequireLock("a", InBackground));

        (await app.Http.GetStringAsync("").WithPatience()).ShouldBe("1");

        await Eventually.BecomesTrueAsync(
            () => app.Logs.Ours(LogLevel.Warning).Any(line => line.Text.Contains("was lost before the request ended", StringComparison.Ordinal)),
            "the loss is logged");
    }

    private static Task<TestApp> StartAsync(string connectionString, Action<WebApplication> map) =>
        TestApp.StartAsync(
            map, services: services => services.AddRedisLocking(connectionString, options => options.OperationDeadline = TimeSpan.FromMinutes(1)));
}
