namespace RedisLocking.Optimistic;

/// <summary>
/// Represents the states of a transaction's keys at one revision of the store. When the store rejects a commit, it returns the current states,
/// and the next attempt starts with them instead of reading the keys again.
/// </summary>
internal sealed record StmSnapshot(long Revision, IReadOnlyDictionary<StmKey, StmState> States);
