namespace RedisLocking.Quorum;

/// <summary>
/// Represents a server's membership in the quorum, as that server reports it. After a restart or a data loss, a server isn't a member until it has been
/// readmitted, which normally requires a waiting period (the hold-off).
/// </summary>
/// <param name="IsMember">Whether the server votes, which means that it can grant locks.</param>
/// <param name="LastToken">The last fencing token that the server has stored.</param>
/// <param name="RemainingHoldOff">The remaining time of the hold-off, which is the minimum time until the server can vote.</param>
/// <param name="Mark">
/// The marker that identifies the current hold-off. It changes if the server is restarted or flushed again, which invalidates a pending readmission.
/// </param>
internal sealed record Membership(bool IsMember, long LastToken, TimeSpan RemainingHoldOff, string Mark);
