using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.EntityFrameworkCore.Configuration;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Lets the fence wrap an internal service of a context, so that the implementation of a provider or another library remains in use.</summary>
/// <param name="services">The services that the preceding options extensions have registered.</param>
/// <param name="provider">The options extension of the database provider.</param>
internal sealed class WrappedServices(IServiceCollection services, IDbContextOptionsExtension provider)
{
    // If the provider is configured after the fence, it hasn't registered its services yet, and will skip those that exist by then.
    private IServiceCollection ProviderServices => field ??= CollectProviderServices();

    /// <summary>Removes the registration of a service, and returns a function with which its wrapper creates the original.</summary>
    public Func<IServiceProvider, TService> TakeOriginal<TService>()
        where TService : class
    {
        var original = services.FindDescriptor(typeof(TService)) ?? ProviderServices.FindDescriptor(typeof(TService))!;
        services.RemoveAll<TService>();
        if (original.ImplementationType is not { } type)
            return scope => (TService)(original.ImplementationInstance ?? original.ImplementationFactory!(scope));

        services.TryAdd(ServiceDescriptor.Describe(type, type, original.Lifetime));
        return scope => (TService)scope.GetRequiredService(type);
    }

    private ServiceCollection CollectProviderServices()
    {
        var providerServices = new ServiceCollection();
        provider.ApplyServices(providerServices);
        return providerServices;
    }
}
