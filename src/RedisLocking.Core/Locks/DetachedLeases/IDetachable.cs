namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>Represents the lease of one lock that can be detached, alone or together with others under one handle.</summary>
internal interface IDetachable
{
    /// <inheritdoc cref="ILockLease.DetachAsync"/>
    ValueTask<Detachment> DetachPartAsync(TimeSpan? ttl);
}
