namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that aborts the body of a transaction when an entry that it has read has changed, so that the body can run again. The attempt
/// isn't committed even if the body catches this exception. The type derives from <see cref="OperationCanceledException"/> because code that
/// catches and logs all failures usually rethrows cancellations.
/// </summary>
internal sealed class StmRestartException(string key)
    : OperationCanceledException($"'{key}' has changed since this attempt read it. The transaction runs again.");
