namespace RedisLocking.Optimistic;

/// <summary>
/// How long an entry lasts. At its end, the store deletes it, and watches and the history see that as a deletion. A later put
/// replaces the lifetime with its own. Without one, the entry stays until it is deleted.
/// </summary>
public sealed class Lifetime
{
    private static readonly TimeSpan ShortestTtl = TimeSpan.FromMilliseconds(1), LongestTtl = TimeSpan.FromDays(3650);

    private Lifetime()
    {
    }

    /// <summary>How long the entry lasts after the put. Null if it ends with a lease or a session.</summary>
    public TimeSpan? Ttl { get; private init; }

    /// <summary>The lease with which the entry ends, or null.</summary>
    public ILockLease? Lease { get; private init; }

    /// <summary>The detached lease with which the entry ends, or null.</summary>
    public IDetachedLease? DetachedLease { get; private init; }

    /// <summary>The session with which the entry ends, or null.</summary>
    public ILockSession? Session { get; private init; }

    /// <summary>The entry ends a time after the put, by the clock of the server.</summary>
    /// <param name="ttl">1 ms to 3,650 days.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is out of range.</exception>
    public static Lifetime Of(TimeSpan ttl) => ttl >= ShortestTtl && ttl <= LongestTtl
        ? new Lifetime { Ttl = ttl }
        : throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "The lifetime of an entry must be between 1 ms and 3,650 days.");

    /// <summary>
    /// The entry ends with a lease: when it is released, lost or taken away, when it expires because its process has crashed, or
    /// when it is detached.
    /// </summary>
    /// <param name="lease">A lease. The same conditions as for <see cref="LeaseComparison.IsHeld"/> apply.</param>
    /// <exception cref="ArgumentException">The lease stands for several locks. Name one of its <see cref="ILockLease.Parts"/>.</exception>
    public static Lifetime Of(ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        if (lease.Parts is [var shared])
            return Of(shared);
        return lease.Parts.Count == 0
            ? new Lifetime { Lease = lease }
            : throw new ArgumentException($"The lease of '{lease.Name}' stands for {lease.Parts.Count} locks: name one of its {nameof(ILockLease.Parts)}.", nameof(lease));
    }

    /// <summary>The entry ends with a detached lease: when it is released or taken away, or expires.</summary>
    /// <param name="lease">A detached lease. It must be on the server of the store.</param>
    /// <exception cref="ArgumentException">The lease stands for several locks. Name one of its <see cref="IDetachedLease.Parts"/>.</exception>
    public static Lifetime Of(IDetachedLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return lease.Parts.Count == 0
            ? new Lifetime { DetachedLease = lease }
            : throw new ArgumentException($"The detached lease of '{lease.Name}' stands for {lease.Parts.Count} locks: name one of its {nameof(IDetachedLease.Parts)}.", nameof(lease));
    }

    /// <summary>The entry ends with a session: when it is closed or lost, or when it expires because its process has crashed.</summary>
    /// <param name="session">The session. It must be on the server of the store.</param>
    public static Lifetime Of(ILockSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        return new Lifetime { Session = session };
    }
}
