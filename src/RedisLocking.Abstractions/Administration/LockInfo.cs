namespace RedisLocking;

/// <summary>Represents the state of a lock at the time of the call.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Type">The lock type. The value is <see cref="LockType.Mutex"/> if the lock has waiters but no holder.</param>
/// <param name="Holders">
/// The holders, ordered by expiration time and limited to <see cref="ILockAdministration.MaxHolders"/> items. The list is empty if the lock
/// is free and about to pass to a waiter.
/// </param>
/// <param name="HolderCount">The total number of holders.</param>
/// <param name="Waiters">
/// The number of waiters. In Redis, this is the number of queue entries, which can be less than the number of waiting callers, because the callers of one
/// provider share entries: typically at most one entry for a mutex or a write lock, one entry per permit for a semaphore, and 64 entries for a read lock.
/// </param>
/// <param name="Permits">The number of permits, if the lock is a semaphore.</param>
public sealed record LockInfo(LockName Name, LockType Type, IReadOnlyList<LockHolder> Holders, int HolderCount, int Waiters, int? Permits = null)
{
    /// <summary>
    /// Gets up to <see cref="ILockAdministration.MaxWaiters"/> waiters in queue order. Only <see cref="ILockAdministration.FindAsync"/>
    /// populates this list. It's empty in listings.
    /// </summary>
    public IReadOnlyList<QueuedWaiter> Queue { get; init; } = [];
}
