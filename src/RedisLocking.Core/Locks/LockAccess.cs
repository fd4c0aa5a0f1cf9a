using System.Runtime.InteropServices;

namespace RedisLocking.Core.Locks;

/// <summary>Represents the access that a caller requests or that a lease provides. It determines whether a nested call can share a lease.</summary>
/// <param name="Mode">The lock mode, which is <see cref="LockMode.Exclusive"/> for a semaphore.</param>
/// <param name="Permits">The number of permits for a semaphore, or at most 1 for other locks.</param>
/// <param name="MinHold">The minimum hold time, or null if a release makes the lock available immediately.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LockAccess(LockMode Mode, int Permits, TimeSpan? MinHold)
{
    public static LockAccess From(LockPolicy policy) => new(policy.Mode, policy.Permits, policy.MinHold);

    /// <summary>
    /// Returns the access that a lease provides. A third-party lease exposes only its mode, so it's assumed to satisfy any minimum hold
    /// time.
    /// </summary>
    public static LockAccess From(ILockLease lease)
    {
        if (lease is LockLease lockLease)
            return lockLease.Access;

        var mode = lease is IReadWriteLease readWriteLease ? readWriteLease.Mode : LockMode.Exclusive;
        return new LockAccess(mode, Permits: 1, MinHold: LeaseOptions.MaxTtl);
    }

    /// <summary>
    /// Determines whether this access excludes every caller that the requested access would exclude. A reader-writer lock and an exclusive lock never
    /// substitute for each other.
    /// </summary>
    public bool Excludes(LockAccess requested) => Mode switch
    {
        LockMode.Write => requested.Mode != LockMode.Exclusive,
        LockMode.Read => requested.Mode == LockMode.Read,

        // A mutex satisfies a request for a mutex or a permit, but a permit satisfies only a request for a permit.
        _ => requested.Mode == LockMode.Exclusive && (Permits <= 1 || requested.Permits > 1),
    };

    /// <summary>
    /// Returns the reason why this access doesn't satisfy the requested access, or null if it does. The reason is a clause that completes
    /// an error message, followed by a remedy.
    /// </summary>
    public string? GetInsufficiencyReason(LockAccess requested)
    {
        if (Mode == LockMode.Read && requested.Mode == LockMode.Write)
            return "it needs the write lock. Acquire the write lock in the outer request.";
        if (!Excludes(requested))
            return "it requests a different lock type. Use a different name for each lock type.";
        if (requested.MinHold > (MinHold ?? TimeSpan.Zero))
            return $"it needs a MinHold of {requested.MinHold}. Set at least that MinHold on the outer request.";
        return null;
    }
}
