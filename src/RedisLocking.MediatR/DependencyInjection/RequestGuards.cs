using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking.DependencyInjection;

/// <summary>
/// Registers the guards that prevent a locked request from running without its lock. A guard is an
/// <see cref="OutermostBehavior{TRequest, TResponse}"/>, or its equivalent for streams, that is registered for one request type.
/// </summary>
internal static class RequestGuards
{
    /// <summary>
    /// Adds a guard for each locked request type that is currently loaded. <c>AttributeGuards</c> calls this method by reflection when a lock
    /// provider is registered.
    /// </summary>
    /// <remarks>
    /// Each request type gets a separate guard. An open generic guard would already occupy the open generic service type, so the application's
    /// <c>TryAdd</c> call for another behavior would have no effect.
    /// </remarks>
    public static void Add(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(MissingBehaviors)))
            return;

        ScopeIdentity.Add(services);
        services.AddSingleton(provider => new MissingBehaviors(services, provider, createsMissingBehavior: false));
        services.AddSingleton<IHostedService>(provider => new UnguardedRequestsCheck(services, provider));
        foreach (var behavior in LoadedTypes.GetLockCandidates().SelectMany(RegisteredRequest.GetBehaviorServiceTypes))
        {
            var guard = behavior.GetGenericTypeDefinition() == typeof(IPipelineBehavior<,>)
                ? typeof(OutermostBehavior<,>)
                : typeof(OutermostStreamBehavior<,>);

            // The guard comes first, because it passes the request's service scope to the locking behavior.
            services.Insert(0, ServiceDescriptor.Transient(behavior, guard.MakeGenericType(behavior.GenericTypeArguments)));
        }
    }

    /// <summary>Replaces the guards of individual request types with open generic behaviors, which acquire the lock if no other behavior does.</summary>
    /// <remarks>
    /// Only an open generic behavior covers generic requests and assemblies that are loaded later. However, it makes the application's later
    /// <c>TryAdd</c> calls for open generic behaviors ineffective, so <c>AddRedisLocks</c> defers the registration until the host is built. If the
    /// application builds a service provider before then, the guards acquire the locks in that provider. The guards don't cover generic requests, or
    /// requests that have a dedicated behavior class.
    /// </remarks>
    public static void AddOpenBehaviors(IServiceCollection services)
    {
        Add(services);
        services.AddSingleton(provider => new MissingBehaviors(services, provider, createsMissingBehavior: true));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, UnreachableHandlersCheck>());

        // The first behavior is the outermost. Only a behavior that the application inserts at index 0 afterward precedes these.
        ServiceDescriptor[] openBehaviors =
        [
            ServiceDescriptor.Transient(typeof(IPipelineBehavior<,>), typeof(OutermostBehavior<,>)),
            ServiceDescriptor.Transient(typeof(IStreamPipelineBehavior<,>), typeof(OutermostStreamBehavior<,>)),
        ];
        var isRecommendedSetup = services.Any(static service => service.ServiceType == typeof(RecommendedSetUp));
        var isDeferred = HostBuildHook.InsertFirst(
            services, openBehaviors, allowDeferral: isRecommendedSetup, beforeInsert: () => RemoveGuards(services, static _ => true));
        if (isDeferred)
            RemoveGuardsThatBlockTryAdd(services);
    }

    /// <summary>Returns whether the service is implemented by one of the specified generic type definitions.</summary>
    public static bool IsImplementedByAny(this ServiceDescriptor service, params Type[] definitions) =>
        service.ImplementationType is { IsGenericType: true } type && definitions.Contains(type.GetGenericTypeDefinition());

    // A behavior class for one specific request has the same service type as that request's guard, so TryAdd would skip the class if the guard remained.
    private static void RemoveGuardsThatBlockTryAdd(IServiceCollection services)
    {
        var implementedInterfaces = LoadedTypes.GetLockCandidates().SelectMany(static type => type.GetInterfaces()).ToHashSet();
        RemoveGuards(services, implementedInterfaces.Contains);
    }

    private static void RemoveGuards(IServiceCollection services, Func<Type, bool> serviceTypeFilter)
    {
        var guards = services.Where(static service => service.IsImplementedByAny(typeof(OutermostBehavior<,>), typeof(OutermostStreamBehavior<,>))).ToList();
        foreach (var guard in guards.Where(guard => serviceTypeFilter(guard.ServiceType)))
            services.Remove(guard);
    }
}
