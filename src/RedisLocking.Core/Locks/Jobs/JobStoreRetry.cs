namespace RedisLocking.Core.Locks.Jobs;

/// <summary>
/// Retries a job's store call during a short outage. Otherwise, a lost reply to the start would use up an attempt, and a lost reply to the
/// completion could cause the work to run again.
/// </summary>
internal static class JobStoreRetry
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Retries <paramref name="step"/> until the store responds, <paramref name="timeout"/> elapses, or <paramref name="cancellationToken"/> is
    /// canceled.
    /// </summary>
    /// <returns>The result of the step.</returns>
    /// <exception cref="LockUnavailableException">The store did not respond, so it is unknown whether the record has changed.</exception>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> step, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await step().ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (CanRetry(failure))
            {
                // A cancellation only shortens the delay, so that the caller gets the result or the failure of one last call.
                await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        bool CanRetry(LockUnavailableException failure) =>
            !failure.IsOtherKind && !cancellationToken.IsCancellationRequested && time.GetElapsedTime(startedAt) < timeout;
    }
}
