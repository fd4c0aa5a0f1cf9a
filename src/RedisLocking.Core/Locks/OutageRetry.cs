namespace RedisLocking.Core.Locks;

/// <summary>Retries an idempotent call to the store during a short outage, so that the result of work that has started is recorded.</summary>
/// <param name="timeout">The time after which no further attempt starts, measured from the first attempt.</param>
/// <param name="time">The clock.</param>
/// <param name="isTransient">Returns whether a retry might succeed after a failure.</param>
internal sealed class OutageRetry(TimeSpan timeout, TimeProvider time, Predicate<LockUnavailableException> isTransient)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Retries <paramref name="step"/> until the store responds, the timeout elapses, or <paramref name="cancellationToken"/> is canceled.</summary>
    /// <returns>The result of the step.</returns>
    /// <exception cref="LockUnavailableException">The store did not respond, so it is unknown whether the record has changed.</exception>
    public Task<T> RunAsync<T>(Func<Task<T>> step, CancellationToken cancellationToken) => RunAsync(step, GetTimestamp(), cancellationToken);

    /// <summary>Retries a step whose first attempt started at the timestamp <paramref name="startedAt"/>.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> step, long startedAt, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await step().ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (CanRetry(failure, startedAt, cancellationToken))
            {
                // A cancellation only shortens the delay, so that the caller gets the result or the failure of one last call.
                await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    public bool CanRetry(LockUnavailableException failure, long startedAt, CancellationToken cancellationToken) =>
        isTransient(failure) && !cancellationToken.IsCancellationRequested && time.GetElapsedTime(startedAt) < timeout;

    public long GetTimestamp() => time.GetTimestamp();

    /// <summary>Creates a policy with twice the timeout, unless that would overflow.</summary>
    public OutageRetry WithDoubledTimeout() => timeout < TimeSpan.MaxValue / 2 ? new(timeout + timeout, time, isTransient) : this;
}
