namespace RedisLocking.Scripting;

/// <summary>The common arguments of a batch. Only calls with the same terms can share one, except for renewals.</summary>
/// <param name="Milliseconds">The TTL.</param>
/// <param name="Tokens">How many tokens to reserve for each lock.</param>
internal readonly record struct BatchedTerms(long Milliseconds, int Tokens);
