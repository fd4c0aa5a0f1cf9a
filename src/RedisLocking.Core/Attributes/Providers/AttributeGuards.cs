using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Core.Attributes.Providers;

/// <summary>
/// Registers the checks that report attributes that nothing enforces. The provider registration calls this class, because it's the one call that an
/// application can't omit.
/// </summary>
/// <remarks>A provider doesn't reference any framework or adapter, so they're loaded by name. The trimmer recognizes these constant names.</remarks>
internal static class AttributeGuards
{
    /// <summary>Registers the check for each framework that the application uses: ASP.NET Core, MediatR, or both.</summary>
    public static void Add(IServiceCollection services)
    {
        if (Type.GetType("Microsoft.AspNetCore.Routing.EndpointDataSource, Microsoft.AspNetCore.Routing") is not null)
            GuardEndpoints(services);
        if (Type.GetType("MediatR.IMediator, MediatR") is not null)
            GuardRequests(services);
    }

    /// <summary>Prepares the adapters for an <c>IHostBuilder</c>, which calls <see cref="AddAdapters"/> only while it builds the host.</summary>
    public static void PrepareAdapters() => HostBuildHook.Subscribe();

    /// <summary>Enables the attributes in each installed adapter, with the defaults of <c>AddRedisLocks</c>.</summary>
    public static void AddAdapters(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(RecommendedSetUp)))
            return;

        services.AddSingleton(new RecommendedSetUp());
        Type.GetType("RedisLocking.AspNetCore.DependencyInjection.RecommendedEndpoints, RedisLocking.AspNetCore")
            ?.GetMethod(nameof(Add))?.Invoke(obj: null, [services]);
        Type.GetType("Microsoft.Extensions.DependencyInjection.MediatRLockingExtensions, RedisLocking.MediatR")
            ?.GetMethod("AddMediatRLocking")?.Invoke(obj: null, [services]);
        UnreadAttributesCheck.AddForServices(services);
    }

    private static void GuardEndpoints(IServiceCollection services)
    {
        // Every version of the adapter has ILockLeaseFeature, but older versions don't have EndpointGuards.
        var isAdapterInstalled = Type.GetType("RedisLocking.ILockLeaseFeature, RedisLocking.AspNetCore") is not null;
        if (isAdapterInstalled)
            Type.GetType("RedisLocking.AspNetCore.SetUp.EndpointGuards, RedisLocking.AspNetCore")?.GetMethod(nameof(Add))?.Invoke(obj: null, [services]);
        else
            UnreadAttributesCheck.AddForEndpoints(services);
    }

    private static void GuardRequests(IServiceCollection services)
    {
        // Every version of the adapter has ILockedRequest, but older versions don't have RequestGuards.
        var isAdapterInstalled = Type.GetType("RedisLocking.ILockedRequest, RedisLocking.MediatR") is not null;
        if (isAdapterInstalled)
            Type.GetType("RedisLocking.DependencyInjection.RequestGuards, RedisLocking.MediatR")?.GetMethod(nameof(Add))?.Invoke(obj: null, [services]);
        else
            UnreadAttributesCheck.AddForRequests(services);
    }
}
