using System.Runtime.InteropServices;

namespace RedisLocking.Core.Locks;

/// <summary>What a caller asks for, or what a lease gives. It decides whether a nested call can share a lease.</summary>
/// <param name="Mode">The mode. <see cref="LockMode.Exclusive"/> for a semaphore too.</param>
/// <param name="Permits">The permits of a semaphore. At most 1 for other locks.</param>
/// <param name="MinHold">How long a release keeps the lock after the grant. Null if it frees the lock at once.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LockAccess(LockMode Mode, int Permits, TimeSpan? MinHold)
{
    public static LockAccess Of(LockPolicy policy) => new(policy.Mode, policy.Permits, policy.MinHold);

    /// <summary>A lease of another library tells only its mode, so it counts as having any MinHold.</summary>
    public static LockAccess Of(ILockLease lease) =>
        lease is LockLease own ? own.Access : new((lease as IReadWriteLease)?.Mode ?? LockMode.Exclusive, Permits: 1, LeaseOptions.MaxTtl);

    /// <summary>Whether this access keeps out every caller that the wanted one would keep out.</summary>
    public bool Excludes(LockAccess wanted) => Mode switch
    {
        LockMode.Write => wanted.Mode != LockMode.Exclusive,
        LockMode.Read => wanted.Mode == LockMode.Read,
        _ => wanted.Mode == LockMode.Exclusive && (Permits <= 1 || wanted.Permits > 1),
    };

    /// <summary>Why this access gives less than the wanted one, as the end of a sentence and an advice. Null if it does not.</summary>
    public string? WhyLessThan(LockAccess wanted)
    {
        if (Mode == LockMode.Read && wanted.Mode == LockMode.Write)
            return "it needs the writer's lock. Let the first request take the writer's lock.";
        if (!Excludes(wanted))
            return "it asks for another kind of lock. A name stands for one kind.";
        return wanted.MinHold > (MinHold ?? TimeSpan.Zero) ? $"it needs a MinHold of {wanted.MinHold}. Give the first request at least that MinHold." : null;
    }
}
