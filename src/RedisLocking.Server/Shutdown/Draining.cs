using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Streaming;

namespace RedisLocking.Server.Shutdown;

/// <summary>
/// Stops the service without lost requests. First it reports that it is not ready, and continues to serve while it sends its clients away.
/// Then it ends all waits, and the server finishes the remaining requests. Leases are in the store, and stay valid.
/// </summary>
internal sealed class Draining(WaiterLimit waiting, IOptions<ServiceOptions> options, TimeProvider time, ILogger<Draining> logger)
    : IHostedLifecycleService, IDisposable
{
    private readonly CancellationTokenSource _begun = new();

    /// <summary>Whether the service is stopping.</summary>
    public bool HasBegun => _begun.IsCancellationRequested;

    /// <summary>
    /// Asks clients to close their connections once the service is stopping, because a load balancer sends only new connections elsewhere.
    /// An idle connection of HTTP/1.1 stays open, because its client may be sending a request just then.
    /// </summary>
    public async Task SendAwayAsync(HttpContext context, RequestDelegate next)
    {
        if (HttpProtocol.IsHttp11(context.Request.Protocol) || HttpProtocol.IsHttp10(context.Request.Protocol))
        {
            context.Response.OnStarting(CloseAfterAnswerAsync, context.Response);
            await next(context);
            return;
        }

        // GOAWAY lets the requests of the connection finish, also its waiters and streams.
        var connection = context.Features.Get<IConnectionLifetimeNotificationFeature>();
        await using var closing = _begun.Token.UnsafeRegister(static state => (state as IConnectionLifetimeNotificationFeature)?.RequestClose(), connection);
        await next(context);
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (HasBegun)
            return;

        await _begun.CancelAsync();
        logger.Draining(options.Value.DrainDelay);
        await Task.Delay(options.Value.DrainDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await waiting.CloseAsync();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _begun.Dispose();

    // A stream sends its headers long before it ends, and the service ends it only when it stops.
    private Task CloseAfterAnswerAsync(object state)
    {
        if (state is HttpResponse response && (HasBegun || response.ContentType is ServerSentEvents.ContentType))
            response.Headers.Connection = "close";
        return Task.CompletedTask;
    }
}
