namespace RedisLocking.Core.Locks.Elections;

/// <summary>Represents the stored leader of an election and its value.</summary>
/// <param name="Leader">The leader.</param>
/// <param name="Revision">The number of values that this leader has proclaimed.</param>
internal sealed record Proclamation(LeaderInfo Leader, long Revision);
