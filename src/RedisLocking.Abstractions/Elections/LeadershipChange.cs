namespace RedisLocking;

/// <summary>Represents a change that <see cref="IElection.ObserveAsync"/> reports.</summary>
/// <param name="Leader">The new leader, or null if there is none.</param>
/// <param name="Previous">The previously reported leader, or null if there was no leader or this is the first report.</param>
public sealed record LeadershipChange(LeaderInfo? Leader, LeaderInfo? Previous)
{
    /// <summary>Gets a value indicating whether the leader has changed. The value is false if the same leader proclaimed a different value.</summary>
    public bool IsOtherLeader => Leader?.FencingToken != Previous?.FencingToken;
}
