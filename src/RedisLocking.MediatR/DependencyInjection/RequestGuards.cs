using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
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

    /// <summary>Replaces the guards of single requests by behaviors for all requests, which supply the lock.</summary>
    public static void Supply(IServiceCollection services)
    {
        Add(services);
        services.AddSingleton(provider => new MissingBehaviors(services, provider, supplies: true));
        foreach (var guard in services.Where(service => service.IsOneOf(typeof(OutermostBehavior<,>), typeof(OutermostStreamBehavior<,>))).ToList())
            services.Remove(guard);

        // The behavior that was registered first is the outermost.
        services.Insert(0, ServiceDescriptor.Transient(typeof(IPipelineBehavior<,>), typeof(OutermostBehavior<,>)));
        services.Insert(0, ServiceDescriptor.Transient(typeof(IStreamPipelineBehavior<,>), typeof(OutermostStreamBehavior<,>)));
    }

    /// <summary>Whether the service is implemented by one of these generic types.</summary>
    public static bool IsOneOf(this ServiceDescriptor service, params Type[] definitions) =>
        service.ImplementationType is { IsGenericType: true } type && definitions.Contains(type.GetGenericTypeDefinition());
}
