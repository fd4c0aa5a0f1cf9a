namespace RedisLocking.Optimistic;

/// <summary>
/// Specifies when an entry expires. The store then deletes the entry, which watches and the history report as a deletion. A later put
/// replaces the lifetime. An entry without a lifetime exists until it's deleted.
/// </summary>
/// <remarks>
/// <para>
/// If a read lease is upgraded, the entry expires with the write lease.
/// </para>
/// <para>An expired entry uses memory until a process next calls the store.</para>
/// </remarks>
public sealed class Lifetime
{
    private static readonly TimeSpan MinTtl = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxTtl = TimeSpan.FromDays(3650);

    private Lifetime()
    {
    }

    /// <summary>Gets the time after the put at which the entry expires, or null if the entry is bound to a lease or session.</summary>
    public TimeSpan? Ttl { get; private init; }

    /// <summary>Gets the lease that the entry is bound to, or null.</summary>
    public ILockLease? Lease { get; private init; }

    /// <summary>Gets the detached lease that the entry is bound to, or null.</summary>
    public IDetachedLease? DetachedLease { get; private init; }

    /// <summary>Gets the session that the entry is bound to, or null.</summary>
    public ILockSession? Session { get; private init; }

    /// <summary>Creates a lifetime that expires the specified time after the put, according to the server's clock.</summary>
    /// <param name="ttl">The time to live, from 1 ms to 3,650 days.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is out of range.</exception>
    public static Lifetime Of(TimeSpan ttl) => ttl >= MinTtl && ttl <= MaxTtl
        ? new Lifetime { Ttl = ttl }
        : throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "The lifetime of an entry must be between 1 ms and 3,650 days.");

    /// <summary>
    /// Creates a lifetime that is bound to a lease. The entry is deleted when the lease is released, lost, revoked or detached, or when it
    /// expires because its process crashed.
    /// </summary>
    /// <param name="lease">The lease. It must meet the requirements of <see cref="LeaseComparison.IsHeld"/>.</param>
    /// <exception cref="ArgumentException">The lease represents multiple locks. Specify one of its <see cref="ILockLease.Parts"/>.</exception>
    public static Lifetime Of(ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        // A lease with exactly one part, such as a shared lease (LeaseOptions.ShareHeld), only wraps that part.
        if (lease.Parts is [var wrappedLease])
            return Of(wrappedLease);
        return lease.Parts.Count == 0
            ? new Lifetime { Lease = lease }
            : throw new ArgumentException(
                $"The lease of '{lease.Name}' represents {lease.Parts.Count} locks. Specify one of its {nameof(ILockLease.Parts)}.", nameof(lease));
    }

    /// <summary>
    /// Creates a lifetime that is bound to a detached lease. The entry is deleted when the lease is released, is revoked, or expires.
    /// </summary>
    /// <param name="lease">The detached lease, which must be on the same Redis server as the store.</param>
    /// <exception cref="ArgumentException">The lease represents multiple locks. Specify one of its <see cref="IDetachedLease.Parts"/>.</exception>
    public static Lifetime Of(IDetachedLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return lease.Parts.Count == 0
            ? new Lifetime { DetachedLease = lease }
            : throw new ArgumentException(
                $"The detached lease of '{lease.Name}' represents {lease.Parts.Count} locks. Specify one of its {nameof(IDetachedLease.Parts)}.",
                nameof(lease));
    }

    /// <summary>
    /// Creates a lifetime that is bound to a session. The entry is deleted when the session is closed or lost, or when it expires because
    /// its process crashed.
    /// </summary>
    /// <param name="session">The session, which must be on the same Redis server as the store.</param>
    public static Lifetime Of(ILockSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        return new Lifetime { Session = session };
    }
}
