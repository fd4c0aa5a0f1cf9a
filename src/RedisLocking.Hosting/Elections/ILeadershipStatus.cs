namespace RedisLocking;

/// <summary>
/// Reports whether this application instance is the leader, for use in health checks, dashboards, and endpoints that only the leader serves.
/// Inject it with the election's name as the key (<c>[FromKeyedServices("billing")]</c>), or inject
/// <c>IEnumerable&lt;ILeadershipStatus&gt;</c> for all elections.
/// </summary>
public interface ILeadershipStatus
{
    /// <summary>Gets the name of the election.</summary>
    LockName Election { get; }

    /// <summary>
    /// Gets a value indicating whether this instance is currently the leader, according to its own clock. To prevent duplicate work, check the
    /// fencing token instead.
    /// </summary>
    bool IsLeader { get; }

    /// <summary>Gets the fencing token of the leadership, or null if this instance isn't the leader.</summary>
    FencingToken? FencingToken { get; }

    /// <summary>Gets the time when this instance became the leader, according to its own clock, or null if it isn't the leader.</summary>
    DateTimeOffset? Since { get; }

    /// <summary>Gets the last exception of the service or of a campaign, or null if there was none since this instance last became the leader.</summary>
    Exception? LastFailure { get; }
}
