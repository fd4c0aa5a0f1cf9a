namespace RedisLocking;

/// <summary>Describes the current leader of an election.</summary>
/// <param name="Value">The value that the leader last proclaimed.</param>
/// <param name="FencingToken">The fencing token, which identifies the leadership. A later leadership has a greater token.</param>
/// <param name="Since">The time when the leader first proclaimed a value, according to the store's clock.</param>
public sealed record LeaderInfo(string Value, FencingToken FencingToken, DateTimeOffset Since);
