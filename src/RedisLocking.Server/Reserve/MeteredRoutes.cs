using RedisLocking.Optimistic.Calls;

namespace RedisLocking.Server.Reserve;

/// <summary>
/// Tracks the calls that endpoints make to the versioned store, so that <see cref="LockReserve"/> and <see cref="Bodies.BodyMemory"/> can limit the memory
/// that those calls use.
/// </summary>
internal static class MeteredRoutes
{
    /// <summary>
    /// The maximum number of bytes that a transaction can read if memory is reserved for locks. Reads are limited because Redis buffers the whole reply,
    /// even if that exceeds maxmemory.
    /// </summary>
    public const int MaxReadBytes = 8 * 1024 * 1024;

    /// <summary>Creates a route group whose store calls are metered.</summary>
    public static RouteGroupBuilder MapMetered(this IEndpointRouteBuilder api)
    {
        var reserve = api.ServiceProvider.GetService<LockReserve>();
        return api.MapGroup("").AddEndpointFilter(async (context, next) =>
        {
            var meter = reserve is null ? new CallMeter() : new CallMeter { Admit = reserve.AdmitAsync, MaxReadBytes = MaxReadBytes };

            // The meter applies to this async flow until the filter returns.
            meter.Begin();
            return await next(context);
        });
    }
}
