using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.SignalR;

/// <summary>Verifies that a SignalR connection holds the lock of its hub, regardless of how many HTTP requests it uses.</summary>
[Tier.Unit]
public sealed class HubTests
{
    [Theory]
    [InlineData(HttpTransportType.WebSockets)]
    [InlineData(HttpTransportType.ServerSentEvents)]
    [InlineData(HttpTransportType.WebSockets | HttpTransportType.ServerSentEvents | HttpTransportType.LongPolling)]
    public async Task Hub_connection_holds_the_lock_until_it_closes(HttpTransportType transport)
    {
        await using var app = await StartAsync();
        await using (var first = Connect(app, transport))
        {
            await first.StartAsync().WithTestTimeout();
            (await first.InvokeAsync<string>("Write", "Hello").WithTestTimeout()).ShouldBe("Hello under edit:7");

            await using var second = Connect(app, transport);
            (await Should.ThrowAsync<HttpRequestException>(() => second.StartAsync().WithTestTimeout())).StatusCode.ShouldBe(HttpStatusCode.Conflict);
            (await first.InvokeAsync<string>("Write", "again").WithTestTimeout()).ShouldBe("again under edit:7");
        }

        await Eventually.BecomesTrueAsync(async () => !await app.Locks.IsHeldAsync("edit:7"), "the lock is free again");

        // Another client can now connect.
        await using var third = Connect(app, transport);
        await third.StartAsync().WithTestTimeout();
    }

    [Fact]
    public async Task Long_polling_is_disabled_for_a_locked_hub()
    {
        await using var app = await StartAsync();
        await using var connection = Connect(app, HttpTransportType.LongPolling);

        var failure = await Should.ThrowAsync<Exception>(() => connection.StartAsync().WithTestTimeout());

        failure.Message.ShouldContain(
            "(WebSockets failed: The transport is disabled by the client.) (ServerSentEvents failed: The transport is disabled by the client.)");
        app.Locks.Acquired.ShouldNotBeEmpty();
        (await app.Locks.IsHeldAsync("edit:7")).ShouldBeFalse();
    }

    private static Task<TestApp> StartAsync() => TestApp.StartAsync(
        app => app.MapHub<EditHub>("/edit").RequireLock("edit:{query:doc}"),
        services: services => services.AddSignalR(),
        onKestrel: true);

    private static HubConnection Connect(TestApp app, HttpTransportType transport) =>
        new HubConnectionBuilder().WithUrl(new Uri(app.Address, "edit?doc=7"), transport).Build();

    private sealed class EditHub(ILockLeaseAccessor held) : Hub
    {
        public string Write(string text) => $"{text} under {held.Lease?.Name}";
    }
}
