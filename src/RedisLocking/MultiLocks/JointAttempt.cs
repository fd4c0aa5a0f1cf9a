namespace RedisLocking.MultiLocks;

/// <summary>Represents the result of one call that requests multiple locks.</summary>
/// <param name="Leases">The leases of the first locks of the call, or of all of them.</param>
/// <param name="Busy">The first lock that Redis reported as unavailable, if any.</param>
internal readonly record struct JointAttempt(ILockLease[] Leases, BusyLock? Busy);
