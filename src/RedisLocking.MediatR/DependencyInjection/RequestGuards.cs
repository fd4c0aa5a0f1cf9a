using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking.DependencyInjection;

/// <summary>Registers what refuses a locked request that nothing locks.</summary>
internal static class RequestGuards
{
    /// <summary>Guards each locked request that is loaded by now. The providers call it by its name (<c>AttributeGuards</c>).</summary>
    /// <remarks>One open generic behavior would make the application's own <c>TryAdd</c> of a behavior do nothing.</remarks>
    public static void Add(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(MissingBehaviors)))
            return;

        ScopeIdentity.Add(services);
        services.AddSingleton(provider => new MissingBehaviors(services, provider, supplies: false));
        services.AddSingleton<IHostedService>(provider => new UnguardedRequestsCheck(services, provider));
        foreach (var behavior in LoadedTypes.ThatMayLock().SelectMany(RegisteredRequest.BehaviorsOf))
        {
            var guard = behavior.GetGenericTypeDefinition() == typeof(IPipelineBehavior<,>) ? typeof(OutermostBehavior<,>) : typeof(OutermostStreamBehavior<,>);

            // It comes first, because it tells the behavior that locks which scope the request has.
            services.Insert(0, ServiceDescriptor.Transient(behavior, guard.MakeGenericType(behavior.GenericTypeArguments)));
        }
    }

    /// <summary>Replaces the guards of single requests with open generic behaviors, which supply the lock.</summary>
    /// <remarks>
    /// Only an open generic behavior covers generic requests and assemblies that are loaded later. It would make a later <c>TryAdd</c> of
    /// the application do nothing, so <c>AddRedisLocks</c> defers it until the host is built. Until then, the guards supply the lock
    /// for a service provider that the application builds early.
    /// </remarks>
    public static void Supply(IServiceCollection services)
    {
        Add(services);
        services.AddSingleton(provider => new MissingBehaviors(services, provider, supplies: true));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, UnreachableHandlersCheck>());

        var existing = services.ToHashSet();
        var isRecommendedSetup = existing.Any(static service => service.ServiceType == typeof(RecommendedSetUp));
        if (isRecommendedSetup && HostBuildHook.TryDefer(services, () => AddOpenBehaviors(services, existing)))
            RemoveGuardsThatBlockTryAdd(services);
        else
            AddOpenBehaviors(services, existing);
    }

    /// <summary>Whether the service is implemented by one of these generic types.</summary>
    public static bool IsOneOf(this ServiceDescriptor service, params Type[] definitions) =>
        service.ImplementationType is { IsGenericType: true } type && definitions.Contains(type.GetGenericTypeDefinition());

    // The first behavior is the outermost. Only a behavior that the application inserts at the start afterward precedes these.
    private static void AddOpenBehaviors(IServiceCollection services, HashSet<ServiceDescriptor> existing)
    {
        RemoveGuards(services, static _ => true);
        var position = services.TakeWhile(service => !existing.Contains(service)).Count();
        services.Insert(position, ServiceDescriptor.Transient(typeof(IPipelineBehavior<,>), typeof(OutermostBehavior<,>)));
        services.Insert(position, ServiceDescriptor.Transient(typeof(IStreamPipelineBehavior<,>), typeof(OutermostStreamBehavior<,>)));
    }

    // A behavior class for one specific request has the same service type as the guard of that request.
    private static void RemoveGuardsThatBlockTryAdd(IServiceCollection services)
    {
        var implemented = LoadedTypes.ThatMayLock().SelectMany(static type => type.GetInterfaces()).ToHashSet();
        RemoveGuards(services, implemented.Contains);
    }

    private static void RemoveGuards(IServiceCollection services, Func<Type, bool> serviceTypeFilter)
    {
        var guards = services.Where(static service => service.IsOneOf(typeof(OutermostBehavior<,>), typeof(OutermostStreamBehavior<,>))).ToList();
        foreach (var guard in guards.Where(guard => serviceTypeFilter(guard.ServiceType)))
            services.Remove(guard);
    }
}
