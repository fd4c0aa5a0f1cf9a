namespace RedisLocking.Testing;

/// <summary>Specifies the kinds of events in <see cref="TestLocks.History"/>.</summary>
public enum LockEventKind
{
    /// <summary>The lock was acquired.</summary>
    Acquired,

    /// <summary>
    /// The lock wasn't acquired, because another caller held it until the wait timed out, or because the caller was a deadlock victim. For an
    /// upgrade, the read lease wasn't upgraded.
    /// </summary>
    Refused,

    /// <summary>The store was unavailable during a call for the lock, such as an attempt to acquire, release, renew, detach or administer it.</summary>
    Unavailable,

    /// <summary>The lock was released while its lease was valid. An upgrade or downgrade releases the old lease and acquires a new one.</summary>
    Released,

    /// <summary>
    /// The lease was lost before its holder released it. For a detached lease, this is recorded when the test or an administrator revokes
    /// it, or when a caller finds that it no longer exists.
    /// </summary>
    Lost,

    /// <summary>The lease was detached or returned to its handle. The event contains the fencing token of the detached lease.</summary>
    Detached,

    /// <summary><see cref="IDetachedLease.HoldAsync"/> converted a detached lease to a regular lease. It keeps its token.</summary>
    Attached,
}
