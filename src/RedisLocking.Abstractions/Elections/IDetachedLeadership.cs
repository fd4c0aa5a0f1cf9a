namespace RedisLocking;

/// <summary>
/// Represents the lease of an election's leader after it was detached, so that it belongs to a handle instead of a process.
/// <see cref="ILockProvider.Attach"/> returns this type for the handle of an <see cref="ILeadership"/>. The value that the leader has proclaimed
/// (published to other processes) remains visible while the lease is valid. To resign, call <see cref="IDetachedLease.ReleaseAsync"/>.
/// </summary>
/// <remarks>
/// Detaching creates a new fencing token, so observers might see the same leader first with the previous token and then with the new one.
/// <c>HoldAsync</c> returns an ordinary lease, which can't proclaim a value.
/// </remarks>
public interface IDetachedLeadership : IDetachedLease
{
    /// <summary>
    /// Replaces the proclaimed value, without renewing the lease. A call that starts after another call has completed takes precedence,
    /// even if that call failed or ran in another process. If calls are concurrent, one of the values is retained and the others never
    /// reappear.
    /// </summary>
    /// <param name="value">The new value, which can be empty or up to 65,536 bytes of UTF-8.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that is checked before the request is sent. It doesn't cancel a request that was already sent.
    /// </param>
    /// <returns><see langword="true"/> if the value was proclaimed; <see langword="false"/> if the leadership no longer exists.</returns>
    /// <exception cref="ArgumentException">The value is too long or contains an unpaired surrogate.</exception>
    /// <exception cref="LockUnavailableException">The store did not respond, so it's unknown whether the value was replaced.</exception>
    ValueTask<bool> ProclaimAsync(string value, CancellationToken cancellationToken = default);
}
