namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>Represents the result of an attempt to acquire multiple locks.</summary>
internal union MultiLockAttempt(AcquiredParts, MultiLockConflict);

/// <summary>Represents the leases of an attempt that acquired all locks.</summary>
/// <param name="Leases">A lease for each lock, in the order that the caller specified.</param>
/// <param name="WasSequential">Whether the locks were acquired in multiple steps.</param>
internal sealed record AcquiredParts(ILockLease[] Leases, bool WasSequential = false)
{
    /// <summary>Returns a lease that was lost while the other locks were awaited, or null if there is none.</summary>
    public ILockLease? FindLostPart() => WasSequential ? Array.Find(Leases, IsLost) : null;

    /// <summary>Returns one lease for all locks.</summary>
    /// <param name="order">The indexes of the locks in acquisition order.</param>
    public MultiLockLease ToLease(int[] order)
    {
        // A shared part isn't a LockLease, so it retains the minimum hold time of its outer call.
        foreach (var lease in Leases)
            (lease as LockLease)?.RestartMinHold();
        return new MultiLockLease(Leases, order);
    }

    // IsLive avoids allocating the source of the Lost token.
    private static bool IsLost(ILockLease part) => part is LockLease lease ? !lease.IsLive : part.Lost.IsCancellationRequested;
}

/// <summary>Represents the lock that an attempt failed to acquire.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="RetryAfter">The suggested delay before another attempt, or null if it's unknown.</param>
/// <param name="Deadlock">The deadlock that caused the conflict, or null.</param>
internal sealed record MultiLockConflict(LockName Name, TimeSpan? RetryAfter = null, LockDeadlockException? Deadlock = null)
{
    public static MultiLockConflict From(LockConflictException conflict) => new(conflict.Name, conflict.RetryAfter, conflict as LockDeadlockException);

    /// <summary>Returns null or throws, as <paramref name="onConflict"/> specifies.</summary>
    /// <param name="wait">The maximum wait time that the caller specified.</param>
    /// <param name="onConflict">A value that specifies whether a conflict throws or returns null.</param>
    /// <exception cref="LockConflictException"><paramref name="onConflict"/> is <see cref="OnConflict.Throw"/>.</exception>
    public ILockLease? ReturnNullOrThrow(TimeSpan wait, OnConflict onConflict)
    {
        if (onConflict == OnConflict.ReturnNull)
            return null;
        throw Deadlock ?? new LockConflictException(Name, wait, RetryAfter);
    }
}
