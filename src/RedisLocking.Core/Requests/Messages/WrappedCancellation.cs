namespace RedisLocking.Core.Requests.Messages;

/// <summary>Recognizes a cancellation that was wrapped in another exception, for example by a pipeline behavior that wraps all exceptions.</summary>
internal static class WrappedCancellation
{
    /// <summary>Determines whether the exception is a cancellation, or has one as its only cause.</summary>
    /// <param name="failure">The exception.</param>
    /// <param name="preserved">An exception that isn't unwrapped, or null. Lock exceptions are never unwrapped.</param>
    public static bool IsCauseOf(Exception failure, Exception? preserved)
    {
        for (var current = failure; current is not null; current = current.InnerException)
        {
            if (current is OperationCanceledException)
                return true;
            if (current == preserved || current is LockException or AggregateException { InnerExceptions.Count: > 1 })
                return false;
        }

        return false;
    }
}
