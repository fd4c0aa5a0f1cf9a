namespace RedisLocking.Scripting;

/// <summary>
/// Represents the script arguments that apply to all calls in a batch. Except for renewals, calls can share a batch only if these arguments are equal.
/// </summary>
/// <param name="TtlMilliseconds">The TTL, in milliseconds.</param>
/// <param name="TokenCount">The number of fencing tokens to reserve for each lock.</param>
internal readonly record struct BatchedTerms(long TtlMilliseconds, int TokenCount);
