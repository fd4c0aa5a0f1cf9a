using RedisLocking.Core.Locks.Flows;

namespace RedisLocking;

/// <summary>Default options for the leases of an <see cref="InMemoryLockProvider"/>. A lock's own <see cref="LeaseOptions"/> override them.</summary>
public sealed class InMemoryLockOptions
{
    /// <summary>
    /// The TTL of a lease. In memory, no lease expires by its TTL, because a crashed process takes its locks with it. The
    /// TTL only limits <see cref="LockConflictException.RetryAfter"/>, as it does with Redis.
    /// </summary>
    /// <value>100 ms to 24 h. Default: 30 s. Ignored if <see cref="LeaseOptions.Ttl"/> is set.</value>
    public TimeSpan Ttl { get; set; } = LeaseOptions.DefaultTtl;

    /// <summary>How long a caller may hold a lock. After that the lease is lost, and the next waiter gets the lock.</summary>
    /// <value>100 ms or more. Default: null, which means no limit. Ignored if <see cref="LeaseOptions.MaxHold"/> is set.</value>
    public TimeSpan? MaxHold { get; set; }

    /// <summary>How deadlocks are found and prevented.</summary>
    /// <value>By default, a caller that holds locks searches for a deadlock after it has waited for 1 s.</value>
    public DeadlockOptions Deadlocks { get; set; } = new();

    /// <summary>
    /// Whether to help developers find mistakes with locks. <see cref="LockHeldByFlowException"/> then says where the
    /// lock was taken and where it was requested again. If two async flows take the same two locks in opposite orders,
    /// one warning is logged, because they could deadlock. This option reads the call stack for every lock. When it is
    /// off, it costs nothing.
    /// </summary>
    /// <value>Default: null. This turns it on if the host's environment is Development and the provider was registered in its services.</value>
    public bool? DevelopmentHelp { get; set; }

    /// <summary>A sentence that names the invalid option, or null if all options are valid.</summary>
    internal string? FindMistake()
    {
        if (Ttl < LeaseOptions.MinTtl || Ttl > LeaseOptions.MaxTtl)
            return $"{nameof(InMemoryLockOptions)}.{nameof(Ttl)} must be between 100 ms and 24 h; it is {Ttl}.";
        if (MaxHold < LeaseOptions.MinTtl)
            return $"{nameof(InMemoryLockOptions)}.{nameof(MaxHold)} must be at least 100 ms; it is {MaxHold}.";
        return DeadlockOptionsRules.FindMistake(Deadlocks) is { } mistake ? $"{nameof(InMemoryLockOptions)}.{mistake}" : null;
    }
}
