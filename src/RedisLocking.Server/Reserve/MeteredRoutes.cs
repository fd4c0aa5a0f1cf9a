using RedisLocking.Optimistic.Calls;

namespace RedisLocking.Server.Reserve;

/// <summary>Meters the calls that routes make to the versioned store, for <see cref="LockReserve"/> and <see cref="Bodies.BodyMemory"/>.</summary>
internal static class MeteredRoutes
{
    /// <summary>The maximum size that a transaction can read if memory is reserved for locks. Redis buffers the whole reply, even above maxmemory.</summary>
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
