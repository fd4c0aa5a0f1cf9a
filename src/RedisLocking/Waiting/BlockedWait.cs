using RedisLocking.Leases;

namespace RedisLocking.Waiting;

/// <summary>Describes a waiter that is known to be blocked by other holders.</summary>
/// <param name="Permits">The number of permits of the semaphore that it waits for, or 1 for other lock types.</param>
/// <param name="ReaderId">The ID of the read lease that it upgrades, or null if the wait isn't an upgrade.</param>
/// <param name="Acquired">For a waiter that needs multiple locks, the leases that it has acquired so far, in order.</param>
internal sealed record BlockedWait(int Permits, string? ReaderId, RedisLease[] Acquired);
