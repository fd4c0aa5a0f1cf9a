using RedisLocking.Diagnostics;

namespace RedisLocking.Leases;

/// <summary>Represents the reason why a lock entry was lost.</summary>
internal sealed class LossCause
{
    public static readonly LossCause Expired = new(
        1,
        LockResults.Expired,
        "its TTL passed before a renewal was acknowledged (use a TTL that outlasts Redis outages and pauses of the process, such as in a debugger)");

    public static readonly LossCause MaxHold = new(2, LockResults.MaxHold, "it was held for its MaxHold, the maximum allowed time");
    public static readonly LossCause Rejected = new(3, LockResults.Refused, "a renewal found that the lock was deleted or acquired by another caller");
    public static readonly LossCause TimedOut = new(4, LockResults.Unavailable, "a call timed out, so another lease might have replaced it");
    public static readonly LossCause Forced = new(5, LockResults.Forced, "an administrator force-released the lock");
    public static readonly LossCause Shutdown = new(6, LockResults.Shutdown, "its provider was closed");
    public static readonly LossCause Session = new(7, LockResults.Session, "its session is over");
    public static readonly LossCause HashSlotsEnabled = new(8, LockResults.Refused, "the Redis server started using hash slots after the session was opened");

    private static readonly LossCause?[] ByNumber = [null, Expired, MaxHold, Rejected, TimedOut, Forced, Shutdown, Session, HashSlotsEnabled];

    private LossCause(byte number, string reason, string description)
    {
        Number = number;
        Reason = reason;
        Description = description;
    }

    /// <summary>
    /// Gets the number of the cause, starting at 1. A lock entry stores this number instead of a reference, because there can be 100,000 entries.
    /// </summary>
    public byte Number { get; }

    /// <summary>Gets the value of the reason tag in metrics.</summary>
    public string Reason { get; }

    /// <summary>Gets a description of the cause, as a clause that completes a message.</summary>
    public string Description { get; }

    /// <summary>Returns the cause with the specified number, or null for 0.</summary>
    public static LossCause? FromNumber(byte number) => ByNumber[number];

    /// <summary>Creates the exception for a lease that was lost for this reason.</summary>
    public LockLostException ToException(LockName name) => new(name, $"The lease of lock '{name}' is lost: {Description}. Another caller might hold the lock.");
}
