using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Contains the scripts for a family of lock types. All families use the same KEYS and ARGV, except that <c>acquire</c> can omit some.</summary>
/// <param name="AcquireArgumentCount">
/// The number of common arguments that <paramref name="Acquire"/> takes, from this list: TTL, token count, handoff window, channel prefix, provider
/// start time and queue TTL.
/// </param>
/// <param name="Acquire">Acquires a batch of free locks.</param>
/// <param name="Release">Releases a batch of leases.</param>
/// <param name="Renew">Renews a batch of leases.</param>
/// <param name="Extend">Checks whether an ID holds the lock. If so, renews the TTL and reserves more tokens.</param>
/// <param name="Poll">Joins the queue, or polls the state of an ID that has already joined.</param>
/// <param name="KeepAlive">Keeps a batch of queue entries alive.</param>
/// <param name="Leave">Removes an ID from the lock and its queue, regardless of its state.</param>
/// <param name="ReleaseWithMinHold">Releases a lease, but leaves the lock held for the rest of its MinHold.</param>
/// <param name="Detach">Converts a lease to a detached lease.</param>
/// <param name="Check">Returns the remaining TTL of a lease.</param>
/// <param name="Force">Force-releases the lock.</param>
/// <param name="TakesLeader">
/// Whether <paramref name="Release"/>, <paramref name="Renew"/> and <paramref name="Detach"/> also take the key of the
/// leader's value.
/// </param>
internal sealed record LockScripts(
    int AcquireArgumentCount,
    ServerScript Acquire,
    ServerScript Release,
    ServerScript Renew,
    ServerScript Extend,
    ServerScript Poll,
    ServerScript KeepAlive,
    ServerScript Leave,
    ServerScript ReleaseWithMinHold,
    ServerScript Detach,
    ServerScript Check,
    ServerScript Force,
    bool TakesLeader = false);
