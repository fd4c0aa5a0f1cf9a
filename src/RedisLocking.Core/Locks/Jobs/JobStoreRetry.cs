namespace RedisLocking.Core.Locks.Jobs;

/// <summary>
/// Retries a job's call to the store during a short outage. Without retries, an attempt would be wasted if the reply to the call that starts it is lost,
/// and the work could run again if the call that records its completion fails.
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

        // IsOtherKind means that the name is held as a different lock type. That's a configuration error, so a retry wouldn't help.
        bool CanRetry(LockUnavailableException failure) =>
            !failure.IsOtherKind && !cancellationToken.IsCancellationRequested && time.GetElapsedTime(startedAt) < timeout;
    }
}
