using System.ComponentModel;
using MediatR;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking;
using RedisLocking.DependencyInjection;
using RedisLocking.Pipeline;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds locks to the pipeline of MediatR.</summary>
public static class MediatRLockingExtensions
{
    /// <summary>
    /// Runs requests and streams with <see cref="LockedAttribute"/> or <see cref="ILockedRequest"/> under their locks. When the
    /// host starts, all of them that have a handler are checked, and a mistake stops the start.
    /// </summary>
    /// <param name="services">The services. The call may come before or after <c>AddMediatR</c> and <c>AddRedisLocking</c>.</param>
    /// <remarks>
    /// The lock is held around all behaviors and processors, so also while one of them reads or commits. <see cref="AddLocking"/>
    /// chooses another place.
    /// </remarks>
    [EditorBrowsable(EditorBrowsableState.Never)] // AddRedisLocks calls it by its name.
    public static IServiceCollection AddMediatRLocking(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        RequestGuards.Supply(services);
        services.TryAddSingleton<ILockLeaseAccessor, LockLeaseAccessor>();
        return services.AddSingleton<IHostedService>(static provider => new LockedRequestsCheck(provider, configuration: null));
    }

    /// <summary>Same as <see cref="AddMediatRLocking"/>, but takes the locks at this place among the behaviors.</summary>
    /// <param name="configuration">
    /// The configuration of MediatR. Behaviors run in the order in which they are added. Add this one after the behaviors that
    /// validate, and before one that opens a transaction, so that the lock is held until after the commit. Post-processors that are
    /// added with <c>AddRequestPostProcessor</c> run after all behaviors, so after the release. To run them under the lock, register
    /// them as services, and add <c>RequestPostProcessorBehavior&lt;,&gt;</c> after this behavior.
    /// </param>
    public static MediatRServiceConfiguration AddLocking(this MediatRServiceConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        configuration.AddOpenBehavior(typeof(LockingBehavior<,>), ServiceLifetime.Singleton);
        configuration.AddOpenStreamBehavior(typeof(LockingStreamBehavior<,>), ServiceLifetime.Singleton);

        // MediatR gives no access to the services here. It registers the contents of these lists once, and the list for streams
        // last, so this behavior is the closest to the handler.
        configuration.StreamBehaviorsToRegister.Add(ServiceDescriptor.Singleton(typeof(IPipelineBehavior<,>), typeof(LeaseTokenBehavior<,>)));
        configuration.BehaviorsToRegister.Add(ServiceDescriptor.Singleton<ILockLeaseAccessor, LockLeaseAccessor>());
        configuration.BehaviorsToRegister.Add(ServiceDescriptor.Singleton<IHostedService, LockedRequestsCheck>(services => new LockedRequestsCheck(services, configuration)));
        return configuration;
    }
}
