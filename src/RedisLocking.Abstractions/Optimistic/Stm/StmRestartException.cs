namespace RedisLocking.Optimistic;

/// <summary>
/// Aborts a body whose reads no longer belong to one revision. The attempt isn't committed even if the body catches this exception. It
/// derives from <see cref="OperationCanceledException"/> because code that catches and logs all failures usually rethrows cancellations.
/// </summary>
internal sealed class StmRestartException(string key)
    : OperationCanceledException($"'{key}' has changed since this attempt read it. The transaction runs again.");
