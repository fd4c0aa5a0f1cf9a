namespace RedisLocking;

/// <summary>
/// Represents a lease whose disposal can complete before the store replies (<see cref="LeaseOptions.ReleaseInBackground"/>). Code that runs
/// work under such a lease disposes it instead of awaiting <see cref="ILockLease.ReleaseAsync"/>.
/// </summary>
internal interface IBackgroundReleasable
{
    /// <summary>
    /// Gets a value indicating whether disposal completes without waiting for the reply. If true, the provider logs a failed release or a
    /// lost lease.
    /// </summary>
    bool ReleasesInBackground { get; }
}
