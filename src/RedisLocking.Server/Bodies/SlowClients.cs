using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.Bodies;

/// <summary>Disconnects clients that hold memory because they send or receive too slowly.</summary>
/// <remarks>Kestrel's minimum data rate isn't sufficient, because its 240 bytes per second allow more than an hour for 1 MB.</remarks>
internal sealed class SlowClients(TimeProvider time, ILogger<SlowClients> logger)
{
    private readonly ThrottledLogger _logger = new(logger, time);

    /// <summary>Creates a callback that aborts the request. It can be called from any thread, but only until the request completes.</summary>
    public Action CreateDisconnectCallback(HttpContext context)
    {
        // HttpContext isn't thread-safe, so the callback doesn't use it.
        var lifetime = context.Features.Get<IHttpRequestLifetimeFeature>();
        var client = context.User.Identity?.Name ?? "";
        return () =>
        {
            _logger.SlowClientDisconnected(client);
            lifetime?.Abort();
        };
    }
}
