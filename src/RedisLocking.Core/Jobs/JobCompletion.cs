namespace RedisLocking.Jobs;

/// <summary>Records a completion also across a short outage, because the work would otherwise run again.</summary>
internal static class JobCompletion
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Repeats <paramref name="complete"/> until the store answers, the lease is lost, or a TTL has passed.</summary>
    /// <returns>The answer of the store.</returns>
    /// <exception cref="LockUnavailableException">The store did not answer, so it is unknown whether the completion is recorded.</exception>
    public static async Task<bool> RecordAsync(Func<ValueTask<bool>> complete, TimeSpan ttl, TimeProvider time, CancellationToken lost)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await complete().ConfigureAwait(false);
            }
            catch (LockUnavailableException) when (!lost.IsCancellationRequested && time.GetElapsedTime(began) < ttl)
            {
                await Task.Delay(RetryPause, time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
