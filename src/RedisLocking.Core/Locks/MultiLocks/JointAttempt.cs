using System.Runtime.InteropServices;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// The result of an attempt to take several locks: a lease for each, in the order in which the caller named them, or the
/// lock that was taken.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct JointAttempt(ILockLease[]? Leases, LockName? Refused, TimeSpan? RetryAfter)
{
    /// <summary>Set if a deadlock has caused the conflict.</summary>
    public LockDeadlockException? Deadlock { get; init; }

    public static JointAttempt Granted(ILockLease[] leases) => new(leases, null, null);

    public static JointAttempt Conflict(LockName refused, TimeSpan? retryAfter) => new(null, refused, retryAfter);

    /// <summary>Returns one lease for all locks. On a conflict, returns null or throws, as the caller asked for.</summary>
    /// <param name="order">The order in which the locks were taken, as indices.</param>
    /// <param name="wait">How long the caller was willing to wait.</param>
    /// <param name="onConflict">Whether a conflict throws or returns null.</param>
    /// <exception cref="LockConflictException">The attempt ended with a conflict, and the caller asked for an exception.</exception>
    public ILockLease? ToLease(int[] order, TimeSpan wait, OnConflict onConflict)
    {
        if (Leases is not { } leases)
            return onConflict == OnConflict.ReturnNull ? null : throw Deadlock ?? new LockConflictException(Refused!, wait, RetryAfter);

        // A shared part is no LockLease, and keeps the time of its outer call.
        foreach (var lease in leases)
            (lease as LockLease)?.RestartMinHold();
        return new JointLease(leases, order);
    }
}
