namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Takes a step of a job also across a short outage. An unanswered beginning would use up an attempt, and an unanswered completion would repeat the work.</summary>
internal static class JobStep
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Repeats <paramref name="step"/> until the store answers, the patience is over, or <paramref name="stop"/> is cancelled.</summary>
    /// <returns>The answer of the store.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer, so it is unknown whether the record has changed.</exception>
    public static async Task<T> RepeatAsync<T>(Func<Task<T>> step, TimeSpan patience, TimeProvider time, CancellationToken stop)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await step().ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (!failure.IsOtherKind && !stop.IsCancellationRequested && time.GetElapsedTime(began) < patience)
            {
                await Task.Delay(RetryPause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
