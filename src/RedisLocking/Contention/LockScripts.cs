using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>The scripts of a family of locks. All families use the same KEYS and ARGV, except that <c>acquire</c> may omit some.</summary>
/// <param name="AcquireArguments">
/// How many of the arguments TTL, tokens, claim, channels, start of the provider, and queue TTL
/// <paramref name="Acquire"/> takes.
/// </param>
/// <param name="Acquire">Takes free locks, many in one call.</param>
/// <param name="Release">Ends leases, many in one call.</param>
/// <param name="Renew">Renews leases, many in one call.</param>
/// <param name="Extend">Checks whether an id holds the lock. If so, renews the TTL and reserves more tokens.</param>
/// <param name="Ask">Joins the queue, and later returns its state.</param>
/// <param name="Stay">Keeps places in their queues, many in one call.</param>
/// <param name="Leave">Removes an id from the lock and its queue, whatever its state.</param>
/// <param name="LeaveAt">Releases a lease, and keeps its lock for the rest of its MinHold.</param>
/// <param name="Detach">Turns a lease into a detached lease.</param>
/// <param name="Check">Returns the remaining TTL of a lease.</param>
/// <param name="Force">Takes the lock away from its holders.</param>
/// <param name="TakesLeader">
/// Whether <paramref name="Release"/>, <paramref name="Renew"/> and <paramref name="Detach"/> also take the key of the
/// leader's value.
/// </param>
internal sealed record LockScripts(
    int AcquireArguments,
    RedisScript Acquire,
    RedisScript Release,
    RedisScript Renew,
    RedisScript Extend,
    RedisScript Ask,
    RedisScript Stay,
    RedisScript Leave,
    RedisScript LeaveAt,
    RedisScript Detach,
    RedisScript Check,
    RedisScript Force,
    bool TakesLeader = false);
