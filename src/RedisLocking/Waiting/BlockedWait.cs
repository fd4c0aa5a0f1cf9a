using RedisLocking.Leases;

namespace RedisLocking.Waiting;

/// <summary>Describes, for deadlock detection, a waiter that is known to be blocked by other lock holders.</summary>
/// <param name="Permits">The number of permits that the requested semaphore has, or 1 for other lock types.</param>
/// <param name="ReaderId">The ID of the read lease that the waiter is upgrading, or null if the wait isn't an upgrade.</param>
/// <param name="Acquired">For a waiter that needs multiple locks, the leases that it has acquired so far, in order.</param>
internal sealed record BlockedWait(int Permits, string? ReaderId, RedisLease[] Acquired);
