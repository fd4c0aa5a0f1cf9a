using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>The time from a worker's grant to its release.</summary>
internal sealed class Tenure(Attempt attempt, ILockLease lease, bool reads, TimeSpan began)
{
    public Attempt Attempt => attempt;

    public Process Process => attempt.Process;

    public ILockLease Lease => lease;

    public RedisLease[] Parts { get; } = lease is RedisLease single ? [single] : [.. lease.Parts.Cast<RedisLease>()];

    public TimeSpan Began => began;

    public bool Reads => reads;

    /// <summary>Whether it has begun to downgrade. It must not write from then on.</summary>
    public bool IsDowngrading { get; set; }

    /// <summary>When the worker called the release, or got the lease that replaced this one.</summary>
    public TimeSpan? ReleasedAt { get; set; }

    /// <summary>The running time of its process at <see cref="ReleasedAt"/>.</summary>
    public TimeSpan ReleasedAfter { get; set; }

    /// <summary>When that call returned.</summary>
    public TimeSpan? EndedAt { get; set; }

    public bool Shares(RedisLease part) => part.Name == Request.Main && (reads || IsDowngrading);
}
