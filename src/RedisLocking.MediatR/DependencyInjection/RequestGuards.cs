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
    /// Adds a guard for each locked request type that is currently loaded. The providers call this method by name (<c>AttributeGuards</c>).
    /// </summary>
    /// <remarks>Each type gets its own guard, because an open generic behavior would turn the application's <c>TryAdd</c> of a behavior into a no-op.</remarks>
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
    /// Only an open generic behavior covers generic requests and assemblies that are loaded later. It would turn a later <c>TryAdd</c> by the
    /// application into a no-op, so <c>AddRedisLocks</c> defers it until the host is built. Until then, the guards acquire the lock for a service
    /// provider that the application builds early. They don't cover generic requests, or requests that have a dedicated behavior class.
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

    // A behavior class for one specific request has the same service type as the guard of that request, so the guard would block its TryAdd.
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
