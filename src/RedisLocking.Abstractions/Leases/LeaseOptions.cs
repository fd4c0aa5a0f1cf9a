using RedisLocking.Leases;

namespace RedisLocking;

/// <summary>Provides options for a lease. The provider options apply to properties that aren't set.</summary>
public sealed record LeaseOptions
{
    /// <summary>The minimum TTL: 100 milliseconds.</summary>
    public static readonly TimeSpan MinTtl = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum TTL: 24 hours.</summary>
    public static readonly TimeSpan MaxTtl = TimeSpan.FromHours(24);

    /// <summary>The default TTL: 30 seconds.</summary>
    public static readonly TimeSpan DefaultTtl = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets the time to live (TTL), after which the lock expires if its holder crashes. A running holder renews the lock each time a third
    /// of the TTL has elapsed, so the work can take longer than the TTL.
    /// </summary>
    /// <value>100 ms to 24 h. Default: null, which uses the provider's TTL (30 s unless configured).</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside that range.</exception>
    public TimeSpan? Ttl
    {
        get;
        init => field = ValidateRange(value, MinTtl, MaxTtl, nameof(Ttl), "between 100 ms and 24 h");
    }

    /// <summary>
    /// Gets the maximum time for which the lock is held if its holder doesn't release it. After this time, the lease is lost and another caller
    /// can acquire the lock, so a handler that hangs can't hold it forever.
    /// </summary>
    /// <value>100 ms or more. Default: null, which uses the provider's value (no limit unless configured). A longer TTL is reduced to this value.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is below 100 ms.</exception>
    public TimeSpan? MaxHold
    {
        get;
        init => field = ValidateRange(value, MinTtl, TimeSpan.MaxValue, nameof(MaxHold), "at least 100 ms");
    }

    /// <summary>
    /// Gets the minimum time for which the lock remains held after it's acquired, even if the lease is released sooner. The release returns
    /// immediately and invalidates the lease, but Redis retains the lock or permit for the remaining time, even if this process exits.
    /// </summary>
    /// <value>0 to 24 h. Default: null, which is equivalent to 0 and makes the lock available as soon as it's released.</value>
    /// <remarks>
    /// <para>
    /// This option applies only to a lease that is released. After a crash, the lock still expires after <see cref="Ttl"/>, and
    /// <see cref="MaxHold"/> or a forced release can also make it available sooner. Elections, upgrades and downgrades throw
    /// <see cref="NotSupportedException"/>.
    /// </para>
    /// <para>
    /// The option also applies to a release through the handle of a detached lease. If the release never reaches Redis, the lock expires after
    /// its TTL. During the remaining time, administration shows a holder with <c>released-</c> in its ID.
    /// </para>
    /// <para>
    /// With <c>AllOf</c>, the time is measured from when the caller has all locks, whereas each lock's <c>MaxHold</c> is measured from its
    /// acquisition.
    /// </para>
    /// <para>At the moment when the time elapses, a new caller can acquire a mutex ahead of its waiters.</para>
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside that range.</exception>
    public TimeSpan? MinHold
    {
        get;
        init => field = ValidateRange(value, TimeSpan.Zero, MaxTtl, nameof(MinHold), "between 0 and 24 h");
    }

    /// <summary>
    /// Gets a value indicating whether a caller that already runs under this lock (in <c>RunAsync</c> or <c>[Locked]</c>) shares the
    /// existing lease instead of getting a <see cref="LockHeldByFlowException"/>. Only the outer call releases the lease, and the options
    /// of the outer call apply. Other callers acquire the lock as usual.
    /// </summary>
    /// <value>Default: false.</value>
    /// <remarks>
    /// <para>
    /// A reader can share a write lease, but a writer can't share a read lease. For a semaphore, the permit is shared. The outer lease must
    /// have at least the <see cref="MinHold"/> of these options. Elections throw <see cref="NotSupportedException"/>.
    /// </para>
    /// <para>
    /// An inner <c>AllOf</c> acquires only the locks that aren't held yet. After an upgrade or a downgrade, inner calls share the new lease.
    /// Losing the lease cancels both calls. A task that requests the lock after the outer call has completed acquires the lock itself.
    /// </para>
    /// </remarks>
    public bool ShareHeld { get; init; }

    /// <summary>
    /// Gets an application-defined label for the owner of the lease, such as a user or a job. Redis stores the label with the lease, and
    /// <see cref="ILockAdministration"/> reports it. It doesn't affect mutual exclusion.
    /// </summary>
    /// <value>1 to 128 characters without control characters. Default: null.</value>
    /// <remarks>A waiter in the same process can get the lock without a call to Redis only if it has the same owner.</remarks>
    /// <exception cref="ArgumentException">The value is empty or too long, or contains a control character or an unpaired surrogate.</exception>
    public string? Owner
    {
        get;
        init => field = value is null ? null : OwnerLabel.Validate(value, nameof(Owner));
    }

    /// <summary>
    /// Gets a value indicating whether disposing the lease sends the release without waiting for the reply, which saves a round trip.
    /// Another process might then briefly find the lock still held, but callers of the same provider never do.
    /// <see cref="ILockLease.ReleaseAsync"/> always waits for the reply.
    /// </summary>
    /// <value>Default: null, which uses the provider's value (false unless configured). This option has no effect on in-memory locks.</value>
    /// <remarks>
    /// <para>
    /// If only the reply reveals that the lease was lost, for example because the key was deleted, a warning is logged and <c>RunAsync</c>
    /// doesn't throw.
    /// </para>
    /// <para>
    /// A caller of the same provider that immediately requests the same semaphore or <c>AllOf</c> first waits for the reply. Despite this
    /// option, a release waits for its reply in these cases:
    /// </para>
    /// <list type="bullet">
    /// <item>You call <c>ReleaseAsync</c>, or the synchronous <c>Dispose</c> of an adapter for another library.</item>
    /// <item>The lock protects an idempotency key, or an unfenced message that has <c>WhenLost.Abort</c>.</item>
    /// <item>The lease came from a handle, or uses <c>TogetherWith</c>.</item>
    /// <item>A fenced Redis transaction or a versioned value depends on the lease.</item>
    /// <item>1,024 releases are already pending.</item>
    /// </list>
    /// </remarks>
    public bool? ReleaseInBackground { get; init; }

    private static TimeSpan? ValidateRange(TimeSpan? value, TimeSpan min, TimeSpan max, string option, string allowed)
    {
        if (value < min || value > max)
            throw new ArgumentOutOfRangeException(option, value, $"{option} must be {allowed}.");
        return value;
    }
}
