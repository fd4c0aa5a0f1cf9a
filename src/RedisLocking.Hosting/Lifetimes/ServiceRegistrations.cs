using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Lifetimes;

/// <summary>Queries the container's registrations without creating any of the application's services.</summary>
internal static class ServiceRegistrations
{
    /// <summary>Determines whether resolving the service is certain to fail.</summary>
    /// <remarks>This is known only for the built-in container. Other containers can create types that aren't registered.</remarks>
    public static bool IsMissing(this IServiceProvider services, Type serviceType, object? key = null)
    {
        var isBuiltIn = services.GetType().Assembly.GetName().Name == "Microsoft.Extensions.DependencyInjection";
        return isBuiltIn && !services.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(serviceType, key);
    }
}
