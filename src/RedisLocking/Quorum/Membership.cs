namespace RedisLocking.Quorum;

/// <summary>Represents a server's membership in the quorum, as that server reports it.</summary>
/// <param name="IsMember">Whether the server votes.</param>
/// <param name="LastToken">The last fencing token that the server has stored.</param>
/// <param name="HeldOffFor">The minimum time until the server can vote.</param>
/// <param name="Mark">The marker that identifies the hold-off that this report refers to.</param>
internal sealed record Membership(bool IsMember, long LastToken, TimeSpan HeldOffFor, string Mark);
