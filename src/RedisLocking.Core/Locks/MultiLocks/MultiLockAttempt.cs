using System.Runtime.InteropServices;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// Represents the result of an attempt to acquire multiple locks: either a lease for each lock, in the order that the caller specified, or
/// the name of the lock that wasn't available.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct MultiLockAttempt(ILockLease[]? Leases, LockName? ConflictingName, TimeSpan? RetryAfter)
{
    /// <summary>Gets the deadlock that caused the conflict, or null.</summary>
    public LockDeadlockException? Deadlock { get; init; }

    private bool WasSequential { get; init; }

    /// <summary>Creates the result for locks that were acquired in one step.</summary>
    public static MultiLockAttempt Acquired(ILockLease[] leases) => new(leases, ConflictingName: null, RetryAfter: null);

    /// <summary>Creates the result for locks that were acquired in multiple steps.</summary>
    public static MultiLockAttempt AcquiredInOrder(ILockLease[] leases) => Acquired(leases) with { WasSequential = true };

    public static MultiLockAttempt Conflict(LockName conflictingName, TimeSpan? retryAfter) => new(Leases: null, conflictingName, retryAfter);

    public static MultiLockAttempt Conflict(LockConflictException conflict) =>
        Conflict(conflict.Name, conflict.RetryAfter) with { Deadlock = conflict as LockDeadlockException };

    /// <summary>Returns a lease that was lost while the other locks were awaited, or null if there is none.</summary>
    public ILockLease? FindLostPart() => WasSequential ? Array.Find(Leases!, IsLost) : null;

    /// <summary>Returns one lease for all locks. On a conflict, returns null or throws, as <paramref name="onConflict"/> specifies.</summary>
    /// <param name="order">The indexes of the locks in acquisition order.</param>
    /// <param name="wait">The maximum wait time that the caller specified.</param>
    /// <param name="onConflict">A value that specifies whether a conflict throws or returns null.</param>
    /// <exception cref="LockConflictException">
    /// The attempt resulted in a conflict, and <paramref name="onConflict"/> is <see cref="OnConflict.Throw"/>.
    /// </exception>
    public ILockLease? ToLease(int[] order, TimeSpan wait, OnConflict onConflict)
    {
        if (Leases is not { } leases)
        {
            if (onConflict == OnConflict.ReturnNull)
                return null;
            throw Deadlock ?? new LockConflictException(ConflictingName!, wait, RetryAfter);
        }

        // A shared part isn't a LockLease, so it retains the minimum hold time of its outer call.
        foreach (var lease in leases)
            (lease as LockLease)?.RestartMinHold();
        return new MultiLockLease(leases, order);
    }

    // IsLive avoids allocating the source of the Lost token.
    private static bool IsLost(ILockLease part) => part is LockLease lease ? !lease.IsLive : part.Lost.IsCancellationRequested;
}
