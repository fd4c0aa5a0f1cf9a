using RedisLocking.Leases;

namespace RedisLocking;

/// <summary>The settings of a lease. For properties that are not set, the provider's options apply.</summary>
public sealed record LeaseOptions
{
    /// <summary>The shortest TTL: 100 milliseconds.</summary>
    public static readonly TimeSpan MinTtl = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest TTL: 24 hours.</summary>
    public static readonly TimeSpan MaxTtl = TimeSpan.FromHours(24);

    /// <summary>The TTL if none is configured: 30 seconds.</summary>
    public static readonly TimeSpan DefaultTtl = TimeSpan.FromSeconds(30);

    /// <summary>How long the lock outlives a crashed holder. A running holder renews the lock every third of this time, so the work may take longer.</summary>
    /// <value>100 ms to 24 h. Default: null, which uses the provider's TTL (30 s unless configured).</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside that range.</exception>
    public TimeSpan? Ttl
    {
        get;
        init => field = Within(value, MinTtl, MaxTtl, nameof(Ttl), "between 100 ms and 24 h");
    }

    /// <summary>
    /// How long the lease is renewed if its holder does not release it. After that the lease is lost, so a hung handler
    /// does not keep the lock forever.
    /// </summary>
    /// <value>100 ms or more. Default: null, which uses the provider's value (no limit unless configured). A longer TTL is reduced to this value.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is below 100 ms.</exception>
    public TimeSpan? MaxHold
    {
        get;
        init => field = Within(value, MinTtl, TimeSpan.MaxValue, nameof(MaxHold), "at least 100 ms");
    }

    /// <summary>
    /// How long the lock stays taken after its grant, even if the lease is released sooner. The release returns at once and ends the lease. Redis
    /// keeps the lock, or the permit, for the rest of the time, also if this process exits.
    /// </summary>
    /// <value>0 to 24 h. Default: null, which frees the lock at its release, like 0.</value>
    /// <remarks>
    /// It applies only to a lease that is released. A crash still frees the lock after <see cref="Ttl"/>, and <see cref="MaxHold"/> or a forced
    /// release can free it sooner too. Elections, upgrades and downgrades throw <see cref="NotSupportedException"/>.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside that range.</exception>
    public TimeSpan? MinHold
    {
        get;
        init => field = Within(value, TimeSpan.Zero, MaxTtl, nameof(MinHold), "between 0 and 24 h");
    }

    /// <summary>
    /// Whether a caller that already runs under this lock (in <c>RunAsync</c> or <c>[Locked]</c>) shares that lease, in place of a
    /// <see cref="LockHeldByFlowException"/>. Only the outer call releases it, and its options apply. Other callers take the lock as usual.
    /// </summary>
    /// <value>Default: false.</value>
    /// <remarks>
    /// A reader can share the lease of a writer, but a writer never that of a reader. A semaphore shares the permit. The outer lease must
    /// have at least the <see cref="MinHold"/> of these options. Elections throw <see cref="NotSupportedException"/>.
    /// </remarks>
    public bool ShareHeld { get; init; }

    /// <summary>
    /// The owner of the lease in the application's terms, for example a user or a job. Redis keeps it with the lease, and
    /// <see cref="ILockAdministration"/> shows it. The lock does not depend on it.
    /// </summary>
    /// <value>1 to 128 characters without control characters. Default: null.</value>
    /// <remarks>A waiter in the same process can get the lock without a call to Redis only if it has the same owner.</remarks>
    /// <exception cref="ArgumentException">The value is empty or too long, or contains a control character or an unpaired surrogate.</exception>
    public string? Owner
    {
        get;
        init => field = value is null ? null : OwnerLabel.Checked(value, nameof(Owner));
    }

    /// <summary>
    /// Whether disposing the lease sends the release without waiting for the answer, which saves a round trip. Another process may
    /// then find the lock held for a moment longer. The same provider never does. <see cref="ILockLease.ReleaseAsync"/> still waits.
    /// </summary>
    /// <value>Default: null, which uses the provider's value (false unless configured). In memory there is no answer to wait for.</value>
    /// <remarks>A loss that only the answer reveals, such as a deleted key, is logged as a warning. <c>RunAsync</c> does not throw for it.</remarks>
    public bool? ReleaseInBackground { get; init; }

    private static TimeSpan? Within(TimeSpan? value, TimeSpan min, TimeSpan max, string option, string allowed) =>
        value is null || (value >= min && value <= max) ? value : throw new ArgumentOutOfRangeException(option, value, $"{option} must be {allowed}.");
}
