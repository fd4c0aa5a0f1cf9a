using RedisLocking.Core.Locks.Flows;

namespace RedisLocking;

/// <summary>
/// Provides the default options for the leases of an <see cref="InMemoryLockProvider"/>. The <see cref="LeaseOptions"/> of a lock override
/// them.
/// </summary>
public sealed class InMemoryLockOptions
{
    /// <summary>
    /// Gets or sets the TTL of a lease. Unless it's detached, an in-memory lease never expires by its TTL, because the locks disappear with
    /// the process. As with Redis, the TTL limits <see cref="LockConflictException.RetryAfter"/>.
    /// </summary>
    /// <value>100 ms to 24 h. Default: 30 s. Ignored if <see cref="LeaseOptions.Ttl"/> is set.</value>
    public TimeSpan Ttl { get; set; } = LeaseOptions.DefaultTtl;

    /// <summary>
    /// Gets or sets the maximum time for which a caller can hold a lock. After this time, the lease is lost and the next waiter acquires
    /// the lock.
    /// </summary>
    /// <value>100 ms or more. Default: null, which means no limit. Ignored if <see cref="LeaseOptions.MaxHold"/> is set.</value>
    public TimeSpan? MaxHold { get; set; }

    /// <summary>Gets or sets the options for deadlock detection and prevention.</summary>
    /// <value>By default, a caller that holds locks searches for a deadlock after it has waited for 1 s.</value>
    public DeadlockOptions Deadlocks { get; set; } = new();

    /// <summary>
    /// Gets or sets a value indicating whether development diagnostics are enabled. If true, <see cref="LockHeldByFlowException"/> reports
    /// where the lock was acquired and where it was requested again, and a warning is logged once if two async flows acquire the same two
    /// locks in opposite orders, which could deadlock. The diagnostics capture a stack trace for every acquisition, and have no cost when
    /// they are disabled.
    /// </summary>
    /// <value>
    /// Default: null, which enables the diagnostics if the provider is registered with dependency injection and the host environment is
    /// Development.
    /// </value>
    public bool? DevelopmentHelp { get; set; }

    /// <summary>Returns an error message that identifies the invalid option, or null if all options are valid.</summary>
    internal string? Validate()
    {
        if (Ttl < LeaseOptions.MinTtl || Ttl > LeaseOptions.MaxTtl)
            return $"{nameof(InMemoryLockOptions)}.{nameof(Ttl)} must be between 100 ms and 24 h; it is {Ttl}.";
        if (MaxHold < LeaseOptions.MinTtl)
            return $"{nameof(InMemoryLockOptions)}.{nameof(MaxHold)} must be at least 100 ms; it is {MaxHold}.";
        return DeadlockOptionsRules.Validate(Deadlocks) is { } error ? $"{nameof(InMemoryLockOptions)}.{error}" : null;
    }
}
