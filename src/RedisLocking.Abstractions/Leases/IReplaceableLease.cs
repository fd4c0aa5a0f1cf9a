namespace RedisLocking;

/// <summary>
/// Represents a lease that its holder can replace by upgrading, downgrading or detaching it. A replaced lease is no longer valid, but it
/// isn't lost. Code that runs work under a lease uses this interface to track the lock across these changes.
/// </summary>
internal interface IReplaceableLease
{
    /// <summary>Gets a value indicating whether the holder has replaced this lease, or one of its parts.</summary>
    bool IsReplaced { get; }

    /// <summary>
    /// Gets the lease from the last upgrade or downgrade, or this lease if there was none. The returned lease might no longer be valid.
    /// </summary>
    ILockLease Latest { get; }

    /// <summary>
    /// Gets a cancellation token that behaves like <see cref="ILockLease.Lost"/>, but is also canceled if the lease that an upgrade or downgrade
    /// returned is lost. If that loss is detected only during the release, a token that you obtained earlier might not be canceled, so read this
    /// property again afterward. The token doesn't report the loss of a detached lease.
    /// </summary>
    CancellationToken LostWithReplacements { get; }
}
