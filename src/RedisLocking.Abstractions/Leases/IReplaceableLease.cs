namespace RedisLocking;

/// <summary>
/// A lease that its holder can replace by an upgrade, a downgrade or a detach. It has ended then, but is not lost. Code that runs work
/// under a lease uses this interface to follow the lock through these changes.
/// </summary>
public interface IReplaceableLease
{
    /// <summary>Whether the holder has replaced this lease, or one of its parts.</summary>
    bool IsReplaced { get; }

    /// <summary>The lease of the last upgrade or downgrade, which may have ended too. It is this lease if there was none.</summary>
    ILockLease Latest { get; }

    /// <summary>
    /// Like <see cref="ILockLease.Lost"/>, but also cancelled when the lease of an upgrade or a downgrade is lost. If only the release of
    /// that lease has found the loss, read this property again to see it. A detached lease is not followed.
    /// </summary>
    CancellationToken LostWithReplacements { get; }
}
