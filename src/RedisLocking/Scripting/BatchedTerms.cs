namespace RedisLocking.Scripting;

/// <summary>Represents the common arguments of a batch. Except for renewals, only calls with the same terms can share a batch.</summary>
/// <param name="TtlMilliseconds">The TTL, in milliseconds.</param>
/// <param name="TokenCount">The number of fencing tokens to reserve for each lock.</param>
internal readonly record struct BatchedTerms(long TtlMilliseconds, int TokenCount);
