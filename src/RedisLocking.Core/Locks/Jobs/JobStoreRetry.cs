namespace RedisLocking.Core.Locks.Jobs;

/// <summary>
/// Retries a job's call to the store during a short outage. Without retries, an attempt would be wasted if the reply to the call that starts it is lost,
/// and the work could run again if the call that records its completion fails.
/// </summary>
internal static class JobStoreRetry
{
    /// <inheritdoc cref="OutageRetry.RunAsync{T}(Func{Task{T}}, CancellationToken)"/>
    public static Task<T> RetryAsync<T>(Func<Task<T>> step, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        // IsOtherKind means that the name is held as a different lock type. That's a configuration error, so a retry wouldn't help.
        var retry = new OutageRetry(timeout, time, static failure => !failure.IsOtherKind);
        return retry.RunAsync(step, cancellationToken);
    }

    /// <summary>Retries a call of the mutex's holder for one TTL, or until its lease is lost.</summary>
    public static Task<T> RetryAsync<T>(ILockLease lease, TimeProvider time, Func<ValueTask<T>> call) =>
        RetryAsync(() => call().AsTask(), lease.Ttl ?? LeaseOptions.DefaultTtl, time, lease.Lost);
}
