using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking;
using RedisLocking.DependencyInjection;
using RedisLocking.Elections;
using RedisLocking.Retries;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds background services that run on only one of several servers: the leader.</summary>
public static class LeaderElectionServiceCollectionExtensions
{
    /// <summary>
    /// Runs the service while this server leads <paramref name="election"/>. The application campaigns from the end of its
    /// start until it begins to stop, with the registered <see cref="ILockProvider"/>. <see cref="ILeadershipStatus"/> shows the state. It is
    /// registered with the election's name as its key, and also without a key.
    /// </summary>
    /// <typeparam name="TService">The service, which is registered as a singleton.</typeparam>
    /// <param name="services">The services to add to.</param>
    /// <param name="election">The name of the election, which must be the same on all servers. Each election has one service.</param>
    /// <param name="configure">Sets the proclaimed value and the lease options.</param>
    /// <remarks>
    /// If the service ends or fails, or if the store does not answer, there is a pause before the next campaign. The
    /// pause is 1 second at first and doubles after each failure, up to 30 seconds. The actual pause is a random value
    /// between half of it and all of it. After a lost leadership, the next campaign starts at once. A service has as long
    /// to stop as the host gives its background services (<c>HostOptions.ShutdownTimeout</c>). Then this server resigns.
    /// </remarks>
    /// <exception cref="ArgumentException">The election already has a service, or an option is out of range.</exception>
    public static IServiceCollection AddLeaderElectedService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(
        this IServiceCollection services, LockName election, Action<LeaderElectionOptions>? configure = null)
        where TService : class, ILeaderElectedService
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(election);
        if (services.Any(service => service.IsKeyedService && service.ServiceType == typeof(ILeadershipStatus) && Equals(service.ServiceKey, election.Value)))
            throw new ArgumentException($"Election '{election}' already has a service. Each service needs its own election.", nameof(election));

        var options = new LeaderElectionOptions();
        configure?.Invoke(options);
        var status = new LeadershipStatus(election);
        services.TryAddSingleton<TService>();
        return services
            .AddKeyedSingleton<ILeadershipStatus>(election.Value, status)
            .AddSingleton<ILeadershipStatus>(status)
            .AddSingleton<IHostedService>(provider => new LeaderElectedHost(
                new FromProvider<IElection>(
                    provider, options.ProviderKey, election, () => provider.GetLocks(options.ProviderKey).Election(election, options.Lease)),
                options,
                provider.GetRequiredService<TService>(),
                status,
                provider.GetService<IHostApplicationLifetime>(),
                provider.GetTime(),
                provider.GetLogger()));
    }
}
