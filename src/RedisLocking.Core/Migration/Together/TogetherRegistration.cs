using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Puts a <see cref="TogetherProvider"/> in the place of the application's <see cref="ILockProvider"/>.</summary>
internal static class TogetherRegistration
{
    /// <param name="services">The services, with the registration that is replaced as the last <see cref="ILockProvider"/>.</param>
    /// <param name="createOld">Creates the provider of the old library. The container disposes it.</param>
    /// <param name="combine">Creates the provider that takes both locks.</param>
    /// <exception cref="InvalidOperationException">No <see cref="ILockProvider"/> is registered.</exception>
    public static IServiceCollection Replace<TOld>(
        IServiceCollection services, Func<IServiceProvider, TOld> createOld, Func<ILockProvider, TOld, TimeProvider?, ILoggerFactory?, ILockProvider> combine)
        where TOld : class
    {
        var ours = Last<ILockProvider>(services, _ => true)
            ?? throw new InvalidOperationException($"No {nameof(ILockProvider)} is registered. Call TogetherWith after AddRedisLocking.");
        var key = ours.ServiceKey;

        // No other code has this key, so only the new registration finds the services below.
        var inside = new InnerServiceKey();
        services.Remove(ours);
        services.Add(WithKey(ours, inside));
        services.AddKeyedSingleton(inside, (provider, _) => createOld(provider));
        services.Add(Singleton(key, provider =>
        {
            var locks = provider.GetRequiredKeyedService<ILockProvider>(inside);
            var old = provider.GetRequiredKeyedService<TOld>(inside);
            return combine(locks, old, RedisProviders.SelectClock(locks, provider), provider.GetService<ILoggerFactory>());
        }));

        KeepInside<ILockAdministration>(services, key, inside);
        KeepInside<IAnswerStore>(services, key, inside);
        ProviderClock.RequireRealTime(services, key);
        return services;
    }

    /// <summary>Returns whether <see cref="Replace"/> was called for the services.</summary>
    public static bool IsIn(IServiceCollection services) => services.Any(service => service.ServiceKey is InnerServiceKey);

    /// <summary>A service that belongs to the provider that was replaced, and gets it from the container, still gets that one.</summary>
    private static void KeepInside<T>(IServiceCollection services, object? key, object inside)
        where T : class
    {
        if (Last<T>(services, one => Equals(one.ServiceKey, key) && FactoryOf(one) is not null) is not { } service)
            return;

        // It keeps its position, so that a later registration of the application still wins.
        services[services.IndexOf(service)] = Singleton(key, provider => (T)FactoryOf(service)!(new ServicesInside(provider, key, inside)));
    }

    private static ServiceDescriptor? Last<T>(IServiceCollection services, Func<ServiceDescriptor, bool> condition) =>
        services.LastOrDefault(one => one.ServiceType == typeof(T) && condition(one));

    private static ServiceDescriptor Singleton<T>(object? key, Func<IServiceProvider, T> create)
        where T : class =>
        key is null ? ServiceDescriptor.Singleton(create) : ServiceDescriptor.KeyedSingleton(key, (provider, _) => create(provider));

    private static ServiceDescriptor WithKey(ServiceDescriptor one, object key)
    {
        if (FactoryOf(one) is { } factory)
            return new ServiceDescriptor(one.ServiceType, key, (provider, _) => factory(provider), one.Lifetime);
        return (one.IsKeyedService ? one.KeyedImplementationInstance : one.ImplementationInstance) is { } instance
            ? new ServiceDescriptor(one.ServiceType, key, instance)
            : new ServiceDescriptor(one.ServiceType, key, (one.IsKeyedService ? one.KeyedImplementationType : one.ImplementationType)!, one.Lifetime);
    }

    private static Func<IServiceProvider, object>? FactoryOf(ServiceDescriptor one)
    {
        if (!one.IsKeyedService)
            return one.ImplementationFactory;
        return one.KeyedImplementationFactory is { } keyed ? provider => keyed(provider, one.ServiceKey) : null;
    }

    private sealed class InnerServiceKey;

    /// <summary>The services as they were before the replacement.</summary>
    private sealed class ServicesInside(IServiceProvider services, object? key, object inside) : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType) =>
            key is null && serviceType == typeof(ILockProvider) ? GetRequiredKeyedService(serviceType, null) : services.GetService(serviceType);

        public object? GetKeyedService(Type serviceType, object? serviceKey) => GetRequiredKeyedService(serviceType, serviceKey);

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            services.GetRequiredKeyedService(serviceType, serviceType == typeof(ILockProvider) && Equals(serviceKey, key) ? inside : serviceKey);
    }
}
