using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Replaces the application's <see cref="ILockProvider"/> registration with a <see cref="TogetherProvider"/>.</summary>
internal static class TogetherRegistration
{
    /// <summary>Wraps the last registered <see cref="ILockProvider"/>, and keeps its service key.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="createOld">Creates the old library's provider, which the container disposes.</param>
    /// <param name="combine">Creates the provider that acquires both locks.</param>
    /// <exception cref="InvalidOperationException">No <see cref="ILockProvider"/> is registered.</exception>
    public static IServiceCollection Replace<TOld>(
        IServiceCollection services, Func<IServiceProvider, TOld> createOld, Func<ILockProvider, TOld, TimeProvider?, ILoggerFactory?, ILockProvider> combine)
        where TOld : class
    {
        var ours = Last<ILockProvider>(services, _ => true)
            ?? throw new InvalidOperationException($"No {nameof(ILockProvider)} is registered. Call TogetherWith after AddRedisLocks.");
        var key = ours.ServiceKey;

        // The inner services use a private key, so that only the registrations in this class can resolve them.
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

    /// <summary>Changes the factory of a service that depends on the replaced provider, so that it continues to receive that provider.</summary>
    private static void KeepInside<T>(IServiceCollection services, object? key, object inside)
        where T : class
    {
        if (Last<T>(services, one => Equals(one.ServiceKey, key) && FactoryOf(one) is not null) is not { } service)
            return;

        // Replace the descriptor in place, so that a later registration by the application still takes precedence.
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

        var instance = one.IsKeyedService ? one.KeyedImplementationInstance : one.ImplementationInstance;
        if (instance is not null)
            return new ServiceDescriptor(one.ServiceType, key, instance);

        var implementationType = one.IsKeyedService ? one.KeyedImplementationType : one.ImplementationType;
        return new ServiceDescriptor(one.ServiceType, key, implementationType!, one.Lifetime);
    }

    private static Func<IServiceProvider, object>? FactoryOf(ServiceDescriptor one)
    {
        if (!one.IsKeyedService)
            return one.ImplementationFactory;
        return one.KeyedImplementationFactory is { } keyed ? provider => keyed(provider, one.ServiceKey) : null;
    }

    private sealed class InnerServiceKey;

    /// <summary>Resolves <see cref="ILockProvider"/> to the replaced provider, and all other services as usual.</summary>
    private sealed class ServicesInside(IServiceProvider services, object? key, object inside) : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType) =>
            key is null && serviceType == typeof(ILockProvider) ? GetRequiredKeyedService(serviceType, null) : services.GetService(serviceType);

        public object? GetKeyedService(Type serviceType, object? serviceKey) => GetRequiredKeyedService(serviceType, serviceKey);

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey)
        {
            var isReplacedProvider = serviceType == typeof(ILockProvider) && Equals(serviceKey, key);
            return services.GetRequiredKeyedService(serviceType, isReplacedProvider ? inside : serviceKey);
        }
    }
}
