using RedisLocking.Diagnostics;

namespace RedisLocking.Leases;

/// <summary>Why a hold was lost.</summary>
internal sealed class LossCause
{
    public static readonly LossCause Expired = new(1, LockResults.Expired, "its TTL passed before a renewal was acknowledged");
    public static readonly LossCause MaxHold = new(2, LockResults.MaxHold, "it was held for its MaxHold, the longest allowed time");
    public static readonly LossCause Refused = new(3, LockResults.Refused, "a renewal found the lock deleted or taken by somebody else");
    public static readonly LossCause Unanswered = new(4, LockResults.Unavailable, "a call got no answer in time, so another lease may have replaced it");
    public static readonly LossCause Forced = new(5, LockResults.Forced, "an administrator took the lock away");
    public static readonly LossCause Shutdown = new(6, LockResults.Shutdown, "its provider was closed");
    public static readonly LossCause Session = new(7, LockResults.Session, "its session is over");
    public static readonly LossCause Slots = new(8, LockResults.Refused, "the server has got hash slots since the session was opened");

    private static readonly LossCause?[] ByNumber = [null, Expired, MaxHold, Refused, Unanswered, Forced, Shutdown, Session, Slots];

    private LossCause(byte number, string reason, string why) => (Number, Reason, Why) = (number, reason, why);

    /// <summary>The number, starting at 1. A hold stores the number, because there may be a hundred thousand holds.</summary>
    public byte Number { get; }

    /// <summary>The value of the tag in metrics.</summary>
    public string Reason { get; }

    /// <summary>The reason, as the end of a sentence.</summary>
    public string Why { get; }

    /// <summary>The cause with this number. Null for 0.</summary>
    public static LossCause? Of(byte number) => ByNumber[number];
}
