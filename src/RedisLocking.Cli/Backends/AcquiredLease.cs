namespace RedisLocking.Cli.Backends;

/// <summary>Represents an acquired lease.</summary>
/// <param name="Handle">The secret that gives access to the lease.</param>
/// <param name="Name">The lock.</param>
/// <param name="Token">The fencing token.</param>
/// <param name="Ttl">How long the lease remains valid after it's acquired or renewed.</param>
/// <param name="TtlStart">
/// A <see cref="TimeProvider"/> timestamp that was taken before sending the request that set the TTL. Measured from this timestamp, the TTL doesn't elapse
/// later than it does in the store.
/// </param>
internal sealed record AcquiredLease(string Handle, LockName Name, long Token, TimeSpan Ttl, long TtlStart);
