using System.ComponentModel;

namespace RedisLocking;

/// <summary>
/// A lease whose disposal may end before the store has answered (<see cref="LeaseOptions.ReleaseInBackground"/>). Code that runs work
/// under a lease then disposes it, in place of waiting for <see cref="ILockLease.ReleaseAsync"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IBackgroundReleasable
{
    /// <summary>Whether disposal does not wait for the answer. The provider then logs a failure or a loss itself.</summary>
    bool ReleasesInBackground { get; }
}
