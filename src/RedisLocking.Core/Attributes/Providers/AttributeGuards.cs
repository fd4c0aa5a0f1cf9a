using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Core.Attributes.Providers;

/// <summary>
/// Installs the guards that refuse an attribute which nothing reads. The registration of a provider does that, because it is the one
/// call that an application cannot forget.
/// </summary>
/// <remarks>A provider references no framework and no adapter, so it finds them by name. The trimmer follows these constants.</remarks>
internal static class AttributeGuards
{
    public static void Add(IServiceCollection services)
    {
        if (Type.GetType("Microsoft.AspNetCore.Routing.EndpointDataSource, Microsoft.AspNetCore.Routing") is not null)
            GuardEndpoints(services);
        if (Type.GetType("MediatR.IMediator, MediatR") is not null)
            GuardRequests(services);
    }

    // Every version of an adapter has the first type. Older ones lack the second.
    private static void GuardEndpoints(IServiceCollection services)
    {
        if (Type.GetType("RedisLocking.ILockLeaseFeature, RedisLocking.AspNetCore") is null)
            MissingPackageCheck.AddForEndpoints(services);
        else
            Type.GetType("RedisLocking.AspNetCore.SetUp.EndpointGuards, RedisLocking.AspNetCore")?.GetMethod(nameof(Add))?.Invoke(null, [services]);
    }

    private static void GuardRequests(IServiceCollection services)
    {
        if (Type.GetType("RedisLocking.ILockedRequest, RedisLocking.MediatR") is null)
            MissingPackageCheck.AddForRequests(services);
        else
            Type.GetType("RedisLocking.DependencyInjection.RequestGuards, RedisLocking.MediatR")?.GetMethod(nameof(Add))?.Invoke(null, [services]);
    }
}
