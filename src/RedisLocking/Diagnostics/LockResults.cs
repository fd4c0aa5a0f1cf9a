namespace RedisLocking.Diagnostics;

/// <summary>
/// Defines the values of the <see cref="LockTags.Result"/>, <see cref="LockTags.Reason"/>, <see cref="LockTags.Queue"/> and
/// <see cref="LockTags.Handoff"/> tags.
/// </summary>
internal static class LockResults
{
    public const string Granted = "granted";
    public const string Conflict = "conflict";
    public const string Unavailable = "unavailable";
    public const string Cancelled = "cancelled";

    public const string Released = "released";

    /// <summary>The lease no longer held the lock when it was released.</summary>
    public const string NotOurs = "not_ours";

    /// <summary>The lock entry was replaced by an upgrade or a downgrade.</summary>
    public const string Exchanged = "exchanged";

    public const string Renewed = "renewed";
    public const string Refused = "refused";

    public const string Local = "local";
    public const string Remote = "remote";

    /// <summary>The waiter found the handoff by polling, rather than through a message.</summary>
    public const string Promoted = "promoted";

    public const string Expired = "expired";
    public const string MaxHold = "max_hold";
    public const string Forced = "forced";
    public const string Shutdown = "shutdown";
    public const string Session = "session";

    public static readonly string[] AcquireResults = [Granted, Conflict, Unavailable, Cancelled];
    public static readonly string[] ReleaseResults = [Released, NotOurs, Unavailable, Exchanged];
    public static readonly string[] RenewalResults = [Renewed, Refused, Unavailable];
    public static readonly string[] HandoffMethods = [Local, Remote, Promoted];
    public static readonly string[] LossReasons = [Expired, Refused, Unavailable, MaxHold, Forced, Session, Shutdown];
}
