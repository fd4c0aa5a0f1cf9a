using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Leases;

/// <summary>Tests what happens to a request's lease if it's lost, if its release fails, or if the client disconnects.</summary>
[Tier.Unit]
public sealed class LeaseLifetimeTests
{
    [Fact]
    public async Task Lost_lease_is_signaled_and_the_request_continues()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", async (HttpContext context, ILockLease lease) =>
        {
            await lease.Lost.WaitForCancellationAsync();
            return context.RequestAborted.IsCancellationRequested ? "aborted" : "continued";
        }).RequireLock("a"));

        var response = app.Http.GetStringAsync("");
        await Eventually.BecomesTrueAsync(() => !app.Locks.Acquired.IsEmpty, "the lock was acquired");
        app.Locks.Lose("a");

        (await response.WithTestTimeout()).ShouldBe("continued");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("was lost before the request ended");
    }

    [Fact]
    public async Task Lost_lease_aborts_the_request_with_WhenLost_Abort()
    {
        var aborted = new TaskCompletionSource();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", async (HttpContext context) =>
            {
                await context.RequestAborted.WaitForCancellationAsync();
                aborted.SetResult();
            }).RequireLock("a", new LockPolicy { WhenLost = WhenLost.Abort }),
            onKestrel: true);

        var response = app.Http.GetAsync("");
        await Eventually.BecomesTrueAsync(() => !app.Locks.Acquired.IsEmpty, "the lock was acquired");
        app.Locks.Lose("a");

        await Should.ThrowAsync<HttpRequestException>(() => response.WithTestTimeout());
        await aborted.Task.WithTestTimeout();
        await Eventually.BecomesTrueAsync(() => app.Locks.Released == 1, "the lock was released");
    }

    [Fact]
    public async Task Loss_of_an_upgraded_lease_aborts_the_request_and_is_logged()
    {
        await using var locks = new InMemoryLockProvider();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", async (HttpContext context, ILockLeaseAccessor held) =>
            {
                await using var writer = await held.Lease!.UpgradeAsync(TimeSpan.Zero);
                await locks.Administration.ForceReleaseAsync("a");
                await context.RequestAborted.WaitForCancellationAsync();
            }).RequireLock("a", new LockPolicy { Mode = LockMode.Read, WhenLost = WhenLost.Abort }),
            services: services => services.AddSingleton<ILockProvider>(locks),
            onKestrel: true);

        await Should.ThrowAsync<HttpRequestException>(() => app.Http.GetAsync("").WithTestTimeout());

        await Eventually.BecomesTrueAsync(() => app.Logs.FromLibrary(LogLevel.Warning).Any(), "the loss is logged");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("was lost before the request ended");
    }

    [Theory]
    [InlineData(LockMode.Read)]
    [InlineData(LockMode.Write)]
    public async Task The_injected_lease_can_change_its_mode_and_the_new_lease_is_released(LockMode mode)
    {
        await using var locks = new InMemoryLockProvider();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", async (ILockLease lease) =>
            {
                var newLease = mode is LockMode.Read ? await lease.UpgradeAsync(TimeSpan.Zero) : await lease.DowngradeAsync();
                return newLease.Name.Value;
            }).RequireLock("a", new LockPolicy { Mode = mode }),
            services: services => services.AddSingleton<ILockProvider>(locks));

        (await app.Http.GetStringAsync("")).ShouldBe("a");

        await using var next = await locks.WriteLock("a").TryAcquireAsync();
        next.ShouldNotBeNull();
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task Failed_release_is_logged_and_does_not_affect_the_response()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", () => "done").RequireLock("a"));
        app.Locks.ReleaseFails = true;

        (await app.Http.GetStringAsync("")).ShouldBe("done");

        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("could not be released");
    }

    [Fact]
    public async Task Client_that_disconnects_while_waiting_leaves_the_queue()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", (string caller) => caller).RequireLock("a", new LockPolicy { Wait = Timeout.InfiniteTimeSpan }), onKestrel: true);
        var held = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        using var disconnect = new CancellationTokenSource();
        var first = app.Http.GetStringAsync("?caller=first", disconnect.Token);

        // The first attempt is the test's, and each request adds one.
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 2, "the first request waits for the lock");
        var second = app.Http.GetStringAsync("?caller=second");
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 3, "the second request waits for the lock");

        await disconnect.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => first);
        await Eventually.BecomesTrueAsync(
            () => app.Logs.FromLibrary(LogLevel.Debug).Any(line => line.Id == LogEventIds.CanceledWhileWaiting), "the cancellation was logged");
        await held.ReleaseAsync();

        (await second.WithTestTimeout()).ShouldBe("second");
        app.Locks.Acquired.Count.ShouldBe(2); // By the test and by the second request.
    }

    [Fact]
    public async Task Lock_is_held_until_the_handler_returns_even_if_the_client_disconnects()
    {
        var resume = new TaskCompletionSource();
        var aborted = new TaskCompletionSource();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", async (HttpContext context) =>
            {
                await context.RequestAborted.WaitForCancellationAsync();
                aborted.SetResult();
                await resume.Task;
            }).RequireLock("a"),
            onKestrel: true);
        using var disconnect = new CancellationTokenSource();
        var response = app.Http.GetAsync("", disconnect.Token);
        await Eventually.BecomesTrueAsync(() => !app.Locks.Acquired.IsEmpty, "the lock was acquired");

        await disconnect.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => response);
        await aborted.Task.WithTestTimeout();

        (await app.Locks.IsHeldAsync("a")).ShouldBeTrue();
        resume.SetResult();
        await Eventually.BecomesTrueAsync(async () => !await app.Locks.IsHeldAsync("a"), "the lock was free");
    }

    [Fact]
    public async Task A_web_socket_holds_the_lock_until_the_endpoint_returns()
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseWebSockets();
                pipeline.UseRouting();
                pipeline.UseLocking();
                pipeline.Map("/", async (HttpContext context) =>
                {
                    using var socket = await context.WebSockets.AcceptWebSocketAsync();
                    await socket.ReceiveAsync(new byte[10], CancellationToken.None);
                    await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, CancellationToken.None);
                }).RequireLock("a");
            },
            services => services.AddRedisLocksWithTestProvider(),
            onKestrel: true);
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new UriBuilder(app.Address) { Scheme = "ws" }.Uri, CancellationToken.None).WithTestTimeout();

        (await app.Locks.IsHeldAsync("a")).ShouldBeTrue();
        await client.CloseAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, CancellationToken.None).WithTestTimeout();

        await Eventually.BecomesTrueAsync(async () => !await app.Locks.IsHeldAsync("a"), "the lock was free");
    }
}
