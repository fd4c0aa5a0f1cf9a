using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking;
using RedisLocking.Core.Locks;
using RedisLocking.DependencyInjection;
using RedisLocking.Elections;
using RedisLocking.Retries;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that adds background services that run on only one application instance, the leader.</summary>
public static class LeaderElectionServiceCollectionExtensions
{
    /// <summary>
    /// Runs the service while this application instance is the leader of <paramref name="election"/>. The instance campaigns with the registered
    /// <see cref="ILockProvider"/>, from when the application has started until it starts to shut down. <see cref="ILeadershipStatus"/> reports
    /// the state. It's registered both with the election's name as its key and without a key.
    /// </summary>
    /// <typeparam name="TService">The service, which is registered as a singleton.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="election">The name of the election, which must be the same on all instances. Each election has one service.</param>
    /// <param name="configure">A callback that configures the leader's published value and the lease options.</param>
    /// <remarks>
    /// If the service completes or fails, or if the store is unavailable, the next campaign is delayed. The maximum delay starts at 1 second and
    /// doubles after each failure, up to 30 seconds. The actual delay is a random value between 50% and 100% of the maximum. After the leadership
    /// is lost, the next campaign starts immediately. During shutdown, the service has as much time to stop as any background service
    /// (<c>HostOptions.ShutdownTimeout</c>). The instance then resigns.
    /// </remarks>
    /// <exception cref="ArgumentException">The election already has a service, or an option is out of range.</exception>
    public static IServiceCollection AddLeaderElectedService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(
        this IServiceCollection services, LockName election, Action<LeaderElectionOptions>? configure = null)
        where TService : class, ILeaderElectedService
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(election);
        var isRegistered = services.Any(
            service => service.IsKeyedService && service.ServiceType == typeof(ILeadershipStatus) && Equals(service.ServiceKey, election.Value));
        if (isRegistered)
            throw new ArgumentException($"Election '{election}' already has a service. Each service needs its own election.", nameof(election));

        var options = new LeaderElectionOptions();
        configure?.Invoke(options);
        var status = new LeadershipStatus(election);
        services.TryAddSingleton<TService>();
        return services
            .AddKeyedSingleton<ILeadershipStatus>(election.Value, status)
            .AddSingleton<ILeadershipStatus>(status)
            .AddSingleton<IHostedService>(provider =>
            {
                var lazyElection = new ProviderDependent<IElection>(
                    provider, options.ProviderKey, election, () => provider.GetLocks(options.ProviderKey).Election(election, options.Lease));
                var electedService = provider.GetRequiredService<TService>();
                var lifetime = provider.GetService<IHostApplicationLifetime>();
                return new LeaderElectedHost(lazyElection, options, electedService, status, lifetime, provider.GetTime(), provider.GetLogger())
                {
                    Fence = options.IsFenced ? provider.GetService<IWorkFence>() : provider.GetService<IWorkFence>()?.Unfenced,
                };
            });
    }
}
