using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Replaces the application's <see cref="ILockProvider"/> registration with a <see cref="TogetherProvider"/>.</summary>
/// <remarks>
/// That provider acquires each lock in both RedisLocking and the <em>old library</em>, which is the one that the application is migrating from.
/// </remarks>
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
        var replaced = FindLast<ILockProvider>(services, _ => true)
            ?? throw new InvalidOperationException($"No {nameof(ILockProvider)} is registered. Call TogetherWith after AddRedisLocks.");
        var key = replaced.ServiceKey;

        // The inner services use a private key, so that only the registrations in this class can resolve them.
        var innerKey = new InnerServiceKey();
        services.Remove(replaced);
        services.Add(WithKey(replaced, innerKey));
        services.AddKeyedSingleton(innerKey, (provider, _) => createOld(provider));
        services.Add(CreateSingleton(key, provider =>
        {
            var locks = provider.GetRequiredKeyedService<ILockProvider>(innerKey);
            var old = provider.GetRequiredKeyedService<TOld>(innerKey);
            return combine(locks, old, AdapterProviders.SelectClock(locks, provider), provider.GetService<ILoggerFactory>());
        }));

        BindToInnerProvider<ILockAdministration>(services, key, innerKey);
        BindToInnerProvider<IAnswerStore>(services, key, innerKey);
        ProviderClock.RequireRealTime(services, key);
        return services;
    }

    /// <summary>Determines whether <see cref="Replace"/> was called for the services.</summary>
    public static bool IsRegistered(IServiceCollection services) => services.Any(service => service.ServiceKey is InnerServiceKey);

    /// <summary>Changes the factory of a service that depends on the replaced provider, so that it continues to receive that provider.</summary>
    private static void BindToInnerProvider<T>(IServiceCollection services, object? key, object innerKey)
        where T : class
    {
        var service = FindLast<T>(services, descriptor => Equals(descriptor.ServiceKey, key) && FindFactory(descriptor) is not null);
        if (service is null)
            return;

        // Replace the descriptor in place, so that a later registration by the application still takes precedence.
        var factory = FindFactory(service)!;
        services[services.IndexOf(service)] = CreateSingleton(key, provider => (T)factory(new InnerServiceProvider(provider, key, innerKey)));
    }

    private static ServiceDescriptor? FindLast<T>(IServiceCollection services, Func<ServiceDescriptor, bool> condition) =>
        services.LastOrDefault(descriptor => descriptor.ServiceType == typeof(T) && condition(descriptor));

    private static ServiceDescriptor CreateSingleton<T>(object? key, Func<IServiceProvider, T> create)
        where T : class =>
        key is null ? ServiceDescriptor.Singleton(create) : ServiceDescriptor.KeyedSingleton(key, (provider, _) => create(provider));

    private static ServiceDescriptor WithKey(ServiceDescriptor descriptor, object key)
    {
        if (FindFactory(descriptor) is { } factory)
            return new ServiceDescriptor(descriptor.ServiceType, key, (provider, _) => factory(provider), descriptor.Lifetime);

        var instance = descriptor.IsKeyedService ? descriptor.KeyedImplementationInstance : descriptor.ImplementationInstance;
        if (instance is not null)
            return new ServiceDescriptor(descriptor.ServiceType, key, instance);

        var implementationType = descriptor.IsKeyedService ? descriptor.KeyedImplementationType : descriptor.ImplementationType;
        return new ServiceDescriptor(descriptor.ServiceType, key, implementationType!, descriptor.Lifetime);
    }

    private static Func<IServiceProvider, object>? FindFactory(ServiceDescriptor descriptor)
    {
        if (!descriptor.IsKeyedService)
            return descriptor.ImplementationFactory;
        if (descriptor.KeyedImplementationFactory is not { } keyedFactory)
            return null;

        return provider => keyedFactory(provider, descriptor.ServiceKey);
    }

    private sealed class InnerServiceKey;

    /// <summary>Resolves <see cref="ILockProvider"/> to the replaced provider, and all other services as usual.</summary>
    private sealed class InnerServiceProvider(IServiceProvider services, object? key, object innerKey) : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType)
        {
            var isReplacedProvider = key is null && serviceType == typeof(ILockProvider);
            return isReplacedProvider ? GetRequiredKeyedService(serviceType, serviceKey: null) : services.GetService(serviceType);
        }

        public object? GetKeyedService(Type serviceType, object? serviceKey) => services.GetKeyedService(serviceType, MapKey(serviceType, serviceKey));

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            services.GetRequiredKeyedService(serviceType, MapKey(serviceType, serviceKey));

        private object? MapKey(Type serviceType, object? serviceKey)
        {
            var isReplacedProvider = serviceType == typeof(ILockProvider) && Equals(serviceKey, key);
            return isReplacedProvider ? innerKey : serviceKey;
        }
    }
}
