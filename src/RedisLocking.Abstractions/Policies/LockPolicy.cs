namespace RedisLocking;

/// <summary>How a request takes its lock, and what happens if it cannot get the lock or loses it. Immutable. Invalid values throw when they are set.</summary>
public sealed record LockPolicy
{
    /// <summary>How long to wait for a lock that another caller holds. For several locks, this is the total time.</summary>
    /// <value>0 or more, or <see cref="Timeout.InfiniteTimeSpan"/>. Default: 0, which refuses the request at once.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan Wait
    {
        get;
        init => field = value >= TimeSpan.Zero || value == Timeout.InfiniteTimeSpan
            ? value
            : throw new ArgumentOutOfRangeException(nameof(Wait), value, $"{nameof(Wait)} must be 0 or more, or {nameof(Timeout)}.{nameof(Timeout.InfiniteTimeSpan)}.");
    }

    /// <summary>How the lock is held: exclusively, as a reader, or as the writer.</summary>
    /// <value>Default: <see cref="LockMode.Exclusive"/>, a mutex.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is not a member of the enumeration.</exception>
    /// <exception cref="ArgumentException">The policy has <see cref="Permits"/>. A semaphore has neither readers nor writers.</exception>
    public LockMode Mode
    {
        get;
        init
        {
            field = Known(value, nameof(Mode));
            ThrowIfBothKinds();
        }
    }

    /// <summary>The number of permits, if the lock is a semaphore.</summary>
    /// <value>1 to 1,000,000. Default: 0, which means that the lock is no semaphore and <see cref="Mode"/> applies.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative or above 1,000,000.</exception>
    /// <exception cref="ArgumentException"><see cref="Mode"/> is not <see cref="LockMode.Exclusive"/>.</exception>
    public int Permits
    {
        get;
        init
        {
            field = value is >= 0 and <= ILockProvider.MaxPermits
                ? value
                : throw new ArgumentOutOfRangeException(nameof(Permits), value, $"{nameof(Permits)} must be 1 to 1,000,000, or 0 for a lock that is no semaphore.");
            ThrowIfBothKinds();
        }
    }

    /// <inheritdoc cref="LeaseOptions.Ttl"/>
    public TimeSpan? Ttl
    {
        get => Lease.Ttl;
        init => Lease = Lease with { Ttl = value };
    }

    /// <inheritdoc cref="LeaseOptions.MaxHold"/>
    public TimeSpan? MaxHold
    {
        get => Lease.MaxHold;
        init => Lease = Lease with { MaxHold = value };
    }

    /// <summary>
    /// How long the lock stays taken after its grant, even if the request ends sooner or fails. This refuses a double click. The
    /// response is not delayed. See <see cref="LeaseOptions.MinHold"/>.
    /// </summary>
    /// <value>0 to 24 h. Default: null, which frees the lock when the request ends, like 0.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside that range.</exception>
    public TimeSpan? MinHold
    {
        get => Lease.MinHold;
        init => Lease = Lease with { MinHold = value };
    }

    /// <summary>
    /// Whether the request ends without waiting for the answer to its release, which saves a round trip. A next request that reaches
    /// another server at once may then be refused, unless it has a <see cref="Wait"/>.
    /// </summary>
    /// <value>
    /// Default: null, which uses the provider's value (false unless configured). Ignored for a message with
    /// <see cref="WhenLost.Abort"/>, whose result depends on that answer unless it is fenced.
    /// </value>
    public bool? ReleaseInBackground
    {
        get => Lease.ReleaseInBackground;
        init => Lease = Lease with { ReleaseInBackground = value };
    }

    /// <summary>How long a refused caller should wait before it tries again.</summary>
    /// <value>Above 0. Default: 1 second.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is 0 or negative.</exception>
    public TimeSpan RetryAfter
    {
        get;
        init => field = value > TimeSpan.Zero
            ? value
            : throw new ArgumentOutOfRangeException(nameof(RetryAfter), value, $"{nameof(RetryAfter)} must be above 0.");
    } = TimeSpan.FromSeconds(1);

    /// <summary>What happens if the store does not answer.</summary>
    /// <value>Default: <see cref="WhenUnavailable.Reject"/>.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is not a member of the enumeration.</exception>
    public WhenUnavailable WhenUnavailable
    {
        get;
        init => field = Known(value, nameof(WhenUnavailable));
    }

    /// <summary>What happens if the request has no value for a placeholder.</summary>
    /// <value>
    /// Default: <see cref="WhenValueIsMissing.Reject"/>, but <see cref="WhenValueIsMissing.Proceed"/> under <c>AddRedisLocks</c>. Ignored for a
    /// message that computes the name of its lock.
    /// </value>
    /// <exception cref="ArgumentOutOfRangeException">The value is not a member of the enumeration.</exception>
    public WhenValueIsMissing WhenValueIsMissing
    {
        get;
        init => (field, MissingValueChoice) = (Known(value, nameof(WhenValueIsMissing)), new Choice(IsMade: true));
    }

    /// <summary>What happens if the lease is lost while the request runs.</summary>
    /// <value>Default: <see cref="WhenLost.Signal"/>.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is not a member of the enumeration.</exception>
    public WhenLost WhenLost
    {
        get;
        init => field = Known(value, nameof(WhenLost));
    }

    /// <summary><see cref="Ttl"/>, <see cref="MaxHold"/>, <see cref="MinHold"/> and <see cref="ReleaseInBackground"/> as options of a lease.</summary>
    public LeaseOptions Lease { get; private init; } = new();

    internal Choice MissingValueChoice { get; private init; }

    private void ThrowIfBothKinds()
    {
        if (Mode != LockMode.Exclusive && Permits > 0)
            throw new ArgumentException($"{nameof(Mode)} ({Mode}) and {nameof(Permits)} ({Permits}) exclude each other: a semaphore has neither readers nor writers.");
    }

    private static T Known<T>(T value, string option)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? value : throw new ArgumentOutOfRangeException(option, value, $"{option} must be one of {string.Join(", ", Enum.GetNames<T>())}.");

    /// <summary>Whether an option was set. All choices are equal, so that policies with the same values are equal.</summary>
    internal readonly record struct Choice(bool IsMade)
    {
        public bool Equals(Choice other) => true;

        public override int GetHashCode() => 0;
    }
}
