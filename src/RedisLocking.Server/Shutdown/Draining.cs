using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Streaming;

namespace RedisLocking.Server.Shutdown;

/// <summary>
/// Shuts the service down gracefully. First, the service reports that it isn't ready, and continues to serve requests while it closes client connections.
/// Then it cancels all waits, and the web server completes the remaining requests. Leases remain valid, because they're in the store.
/// </summary>
internal sealed class Draining(WaiterLimit waiterLimit, IOptions<ServiceOptions> options, TimeProvider time, ILogger<Draining> logger)
    : IHostedLifecycleService, IDisposable
{
    private readonly CancellationTokenSource _draining = new();

    /// <summary>Gets a value indicating whether the service is shutting down.</summary>
    public bool IsDraining => _draining.IsCancellationRequested;

    /// <summary>
    /// Middleware that signals clients to close their connections during shutdown, because a load balancer redirects only new connections. An idle HTTP/1.1
    /// connection remains open, because its client might be sending a request at that moment.
    /// </summary>
    public async Task CloseConnectionsAsync(HttpContext context, RequestDelegate next)
    {
        if (HttpProtocol.IsHttp11(context.Request.Protocol) || HttpProtocol.IsHttp10(context.Request.Protocol))
        {
            context.Response.OnStarting(CloseAfterResponseAsync, context.Response);
            await next(context);
            return;
        }

        // In HTTP/2 and later, RequestClose sends GOAWAY, which lets the current requests of the connection finish, including waiters and streams.
        var connection = context.Features.Get<IConnectionLifetimeNotificationFeature>();
        await using var registration = _draining.Token.UnsafeRegister(RequestClose, connection);
        await next(context);
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (IsDraining)
            return;

        await _draining.CancelAsync();
        logger.Draining(options.Value.DrainDelay);
        await Task.Delay(options.Value.DrainDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await waiterLimit.CloseAsync();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _draining.Dispose();

    private static void RequestClose(object? connection) => (connection as IConnectionLifetimeNotificationFeature)?.RequestClose();

    private Task CloseAfterResponseAsync(object state)
    {
        var response = (HttpResponse)state;

        // An event stream sends its headers long before shutdown starts, so the header can't be added at that point. Always add it to event streams.
        var isEventStream = response.ContentType is ServerSentEvents.ContentType;
        if (IsDraining || isEventStream)
            response.Headers.Connection = "close";
        return Task.CompletedTask;
    }
}
