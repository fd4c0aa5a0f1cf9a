namespace RedisLocking.Jobs;

/// <summary>Changes a record also across a short outage. An unanswered beginning would use up an attempt, and an unanswered completion would repeat the work.</summary>
internal static class RecordChange
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Repeats <paramref name="change"/> until the store answers, the lease is lost, or a TTL has passed.</summary>
    /// <returns>The answer of the store.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer, so it is unknown whether the record has changed.</exception>
    public static async Task<T> RepeatAsync<T>(Func<ValueTask<T>> change, TimeSpan ttl, TimeProvider time, CancellationToken lost)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await change().ConfigureAwait(false);
            }
            catch (LockUnavailableException) when (!lost.IsCancellationRequested && time.GetElapsedTime(began) < ttl)
            {
                await Task.Delay(RetryPause, time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
