using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Represents the period from a worker's acquisition of a lock to its release.</summary>
internal sealed class Tenure(Attempt attempt, ILockLease lease, bool reads, TimeSpan startedAt)
{
    public Attempt Attempt => attempt;

    public Process Process => attempt.Process;

    public ILockLease Lease => lease;

    /// <summary>Gets the lease of each lock. Only <c>AllOf</c> has more than one.</summary>
    public RedisLease[] Parts { get; } = lease is RedisLease single ? [single] : [.. lease.Parts.Cast<RedisLease>()];

    public TimeSpan StartedAt => startedAt;

    public bool Reads => reads;

    /// <summary>Gets or sets a value indicating whether the holder has started to downgrade, after which it must not write.</summary>
    public bool IsDowngrading { get; set; }

    /// <summary>Gets or sets the time when the worker called the release or received the lease that replaced this one.</summary>
    public TimeSpan? ReleaseStartedAt { get; set; }

    /// <summary>Gets or sets the running time of the process at <see cref="ReleaseStartedAt"/>.</summary>
    public TimeSpan RunningTimeAtRelease { get; set; }

    /// <summary>Gets or sets the time when the release or replacement completed.</summary>
    public TimeSpan? ReleaseCompletedAt { get; set; }

    /// <summary>Determines whether the lease is a read lease, or is being downgraded to one.</summary>
    public bool IsReadLease(RedisLease part) => part.Name == Request.MainLock && (reads || IsDowngrading);
}
