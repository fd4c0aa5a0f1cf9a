using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking;
using RedisLocking.HealthChecks;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that adds a health check that is healthy only on the leader.</summary>
public static class LeadershipHealthChecksBuilderExtensions
{
    /// <summary>The tag of the leadership health checks, which is <c>leader</c>.</summary>
    public const string Tag = "leader";

    /// <summary>
    /// Adds a health check with the tag <c>leader</c>. It's healthy while this application instance is the leader of an election that
    /// <c>AddLeaderElectedService</c> added. To route requests only to the leader, map the checks with this tag to a separate endpoint, and
    /// configure the load balancer to probe it. Exclude the tag from your other health endpoints, or they fail on every other instance.
    /// The check sends no commands to the store.
    /// </summary>
    /// <param name="builder">The health checks builder.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="followerStatus">
    /// The status on an instance that isn't the leader. The default is <see cref="HealthStatus.Unhealthy"/>, so that a load balancer
    /// skips the instance.
    /// </param>
    public static IHealthChecksBuilder AddLeadership(this IHealthChecksBuilder builder, LockName election, HealthStatus? followerStatus = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(election);
        return builder.Add(new HealthCheckRegistration(
            $"leader:{election.Value}",
            services => new LeadershipHealthCheck(services.GetRequiredKeyedService<ILeadershipStatus>(election.Value)),
            followerStatus,
            [Tag]));
    }
}
