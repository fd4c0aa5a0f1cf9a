namespace RedisLocking.Cli.Backends;

/// <summary>Represents an acquired lease.</summary>
/// <param name="Handle">The secret that gives access to the lease.</param>
/// <param name="Name">The lock.</param>
/// <param name="Token">The fencing token.</param>
/// <param name="Ttl">The TTL after each renewal.</param>
/// <param name="TtlStart">A timestamp from before the request that set the TTL was sent. The lease is valid for at least the TTL from then.</param>
internal sealed record AcquiredLease(string Handle, LockName Name, long Token, TimeSpan Ttl, long TtlStart);
