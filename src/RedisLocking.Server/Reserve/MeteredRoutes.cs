using RedisLocking.Optimistic.Calls;

namespace RedisLocking.Server.Reserve;

/// <summary>Meters the calls that routes make to the store of the values, for the <see cref="LockReserve"/> and for <see cref="Bodies.BodyMemory"/>.</summary>
internal static class MeteredRoutes
{
    /// <summary>How much a transaction may read if room is kept for locks. Redis needs memory for the whole answer, even if it is full.</summary>
    public const int MaxReadBytes = 8 * 1024 * 1024;

    /// <summary>A group for such routes.</summary>
    public static RouteGroupBuilder MapMetered(this IEndpointRouteBuilder api)
    {
        var reserve = api.ServiceProvider.GetService<LockReserve>();
        return api.MapGroup("").AddEndpointFilter(async (context, next) =>
        {
            (reserve is null ? new MeteredCalls() : new MeteredCalls { Admit = reserve.AdmitAsync, MaxReadBytes = MaxReadBytes }).Begin();
            return await next(context);
        });
    }
}
