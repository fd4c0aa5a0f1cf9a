namespace RedisLocking.Core.Locks.Elections;

/// <summary>The leader of an election and its value, as the store has them.</summary>
/// <param name="Leader">The leader.</param>
/// <param name="Revision">Counts the values that this leader has proclaimed.</param>
internal sealed record Proclamation(LeaderInfo Leader, long Revision);
