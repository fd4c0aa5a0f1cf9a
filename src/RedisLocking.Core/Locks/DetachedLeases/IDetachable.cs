namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>Represents the lease of one lock that can be detached, alone or together with others under one handle.</summary>
internal interface IDetachable
{
    /// <summary>Detaches the lease like <see cref="ILockLease.DetachAsync"/>, but returns its part of a handle instead of a complete handle.</summary>
    /// <param name="ttl">The TTL of the detached lease, which the caller has validated, or null to use the TTL of this lease.</param>
    ValueTask<Detachment> DetachPartAsync(TimeSpan? ttl);
}
