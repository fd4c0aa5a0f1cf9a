namespace RedisLocking.Optimistic;

/// <summary>
/// Represents the states at one revision. The store returns them when it rejects an attempt, and the next attempt starts with them.
/// </summary>
internal sealed record StmSnapshot(long Revision, IReadOnlyDictionary<StmKey, StmState> States);
