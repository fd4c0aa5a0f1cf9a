using RedisLocking.Leases;

namespace RedisLocking.Waiting;

/// <summary>The state of a waiter that is known to wait for other holders.</summary>
/// <param name="Permits">The permits of the semaphore that it waits for. 1 for other locks.</param>
/// <param name="ReaderId">The lease that it upgrades. Null if the wait is no upgrade.</param>
/// <param name="Taken">If it waits for several locks: the leases that it has got so far, in their order.</param>
internal sealed record BlockedWait(int Permits, string? ReaderId, RedisLease[] Taken);
