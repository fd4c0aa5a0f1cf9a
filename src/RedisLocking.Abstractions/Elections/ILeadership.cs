namespace RedisLocking;

/// <summary>
/// Represents the lease of a leader, which is renewed until the leader resigns or disposes it. <see cref="ILockLease.Lost"/> is canceled if
/// the leadership is lost before then. As with any other lease, send <see cref="ILockLease.FencingToken"/> with each write.
/// </summary>
public interface ILeadership : ILockLease
{
    /// <summary>Gets the latest value that this leader proclaimed and the store accepted.</summary>
    string Value { get; }

    /// <summary>Replaces the proclaimed value. If calls are concurrent, the value of the last call is retained.</summary>
    /// <param name="value">The new value, which can be empty or up to 65,536 bytes of UTF-8.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that is checked before the request is sent. It doesn't cancel a request that was already sent.
    /// </param>
    /// <exception cref="ArgumentException">The value is too long or contains an unpaired surrogate.</exception>
    /// <exception cref="LockLostException">This candidate has resigned or lost the leadership.</exception>
    /// <exception cref="LockUnavailableException">
    /// The store did not respond, so it's unknown whether the value was replaced. The leadership remains valid.
    /// </exception>
    ValueTask ProclaimAsync(string value, CancellationToken cancellationToken = default);

    /// <summary>
    /// Resigns, withdraws the proclaimed value, and passes the leadership to the next candidate in the queue. This is equivalent to
    /// <see cref="ILockLease.ReleaseAsync"/>.
    /// </summary>
    /// <inheritdoc cref="ILockLease.ReleaseAsync"/>
    ValueTask<bool> ResignAsync() => ReleaseAsync();
}
