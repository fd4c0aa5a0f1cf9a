using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Tests that clients that stop sending or receiving can't hold memory that other clients need.</summary>
[Tier.Unit]
public sealed class SlowClientTests : IAsyncLifetime
{
    private const int Megabyte = 1024 * 1024;
    private const int Budget = 8 * Megabyte;
    private const string AcceptEvents = "Accept: text/event-stream";

    private static readonly string LargeValue = new('a', 1_000_000);

    private readonly FakeTimeProvider _time = new();
    private readonly RecordedLog _log = new(LogLevel.Warning);
    private TestService _service = null!;

    private BodyMemory Memory => _service.Services.GetRequiredService<BodyMemory>();

    public async ValueTask InitializeAsync()
    {
        _service = await TestService.StartAsync("Development", [], services => services
            .AddSingleton<TimeProvider>(_time)
            .AddSingleton(_ => new BodyMemory(Budget, _time, new SlowClients(_time, _log.CreateLogger<SlowClients>())))
            .Configure<KestrelServerOptions>(DisableMinDataRate)
            .Configure<SocketTransportOptions>(UseSmallSendBuffer));
        await _service.Http.PutAsync("/v1/changes");
        await _service.Http.PutAsync("/v1/kv/small", 1, ("If-None-Match", "*"));
        await _service.Http.PutAsync("/v1/kv/large", LargeValue, ("If-None-Match", "*"));
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task Stalled_download_is_aborted_when_another_request_needs_its_memory()
    {
        using var client = await StalledClient.StartAsync(_service, "GET /v1/kv/large");

        await ShouldCompleteAfterDisconnectAsync(client, Memory.ReserveResponseAsync(new DefaultHttpContext(), Budget).AsTask());
    }

    [Fact]
    public async Task Stalled_upload_is_aborted_when_another_request_needs_its_memory()
    {
        // The service sends 100 Continue when it starts to read the body, which is after it has reserved the memory.
        using var client = await StalledClient.StartAsync(
            _service, "PUT /v1/kv/large", "If-Match: *", "Content-Type: application/json", $"Content-Length: {Megabyte}", "Expect: 100-continue");

        await ShouldCompleteAfterDisconnectAsync(client, Memory.ReserveBodyAsync(new DefaultHttpContext(), Budget).AsTask());
    }

    [Fact]
    public async Task Stalled_listener_is_disconnected_when_another_listener_needs_its_memory()
    {
        using var client = await StalledClient.StartAsync(_service, "GET /v1/changes?key=large", AcceptEvents);
        await _service.Http.PutAsync("/v1/kv/large", LargeValue, ("If-Match", "*"));
        Task<MemoryReservation> queued = null!;
        await Eventually.BecomesTrueAsync(TryQueueAsync, "the listener has reserved memory");

        await AdvanceUntilAsync(client, () => queued.IsCompleted);

        (await queued).Dispose();

        async Task<bool> TryQueueAsync()
        {
            queued = Memory.ReserveMessageAsync(new DefaultHttpContext(), Budget, CancellationToken.None).AsTask();
            if (!queued.IsCompleted)
                return true;
            (await queued).Dispose();
            return false;
        }
    }

    [Fact]
    public async Task Stalled_listener_is_disconnected_after_the_write_timeout_without_memory_pressure()
    {
        var waiters = _service.Services.GetRequiredService<WaiterLimit>();
        using var client = await StalledClient.StartAsync(_service, "GET /v1/changes?key=large", AcceptEvents);
        waiters.Count.ShouldBe(1);

        await _service.Http.PutAsync("/v1/kv/large", LargeValue, ("If-Match", "*"));

        await AdvanceUntilAsync(client, () => waiters.Count == 0);
    }

    [Fact]
    public async Task Values_can_be_read_while_listeners_use_their_whole_budget()
    {
        using var listeners = await Memory.ReserveMessageAsync(new DefaultHttpContext(), Budget, CancellationToken.None);

        (await _service.Http.GetAsync("/v1/kv/small")).Status.ShouldBe(HttpStatusCode.OK);
    }

    // Kestrel would abort an upload that sends nothing, but not one that sends 240 bytes per second.
    private static void DisableMinDataRate(KestrelServerOptions options) => options.Limits.MinRequestBodyDataRate = null;

    // With the default size, the operating system would buffer a whole response, and the write wouldn't block.
    private static void UseSmallSendBuffer(SocketTransportOptions options) => options.CreateBoundListenSocket = endpoint =>
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        socket.SendBufferSize = 4096;
        return socket;
    };

    private async Task ShouldCompleteAfterDisconnectAsync(StalledClient client, Task<MemoryReservation> queued)
    {
        queued.IsCompleted.ShouldBeFalse();
        _time.Advance(MemoryBudget.MaxTransferTime);
        await ExplainTimeoutAsync(client, queued.WithTestTimeout());
        (await queued).Dispose();
    }

    private Task AdvanceUntilAsync(StalledClient client, Func<bool> condition)
    {
        return ExplainTimeoutAsync(client, Eventually.BecomesTrueAsync(AdvanceAndCheck, "the client's request is aborted"));

        bool AdvanceAndCheck()
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return condition();
        }
    }

    // The message distinguishes a service that didn't abort the request from an aborted request that didn't end.
    private async Task ExplainTimeoutAsync(StalledClient client, Task wait)
    {
        try
        {
            await wait;
        }
        catch (TimeoutException timeout)
        {
            var warnings = string.Join(' ', _log.Lines.DefaultIfEmpty("none"));
            var isDisconnected = await client.IsDisconnectedAsync();
            throw new TimeoutException($"The client was {(isDisconnected ? "disconnected" : "not disconnected")}. Slow client warnings: {warnings}", timeout);
        }
    }
}
