using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>Indicates that the service or a proxy responded with a transient error.</summary>
/// <param name="retryAfter">The delay from the Retry-After header, if the response has one.</param>
internal sealed class TransientResponseException(TimeSpan? retryAfter) : Exception("The response indicates a transient error.")
{
    public TimeSpan? RetryAfter => retryAfter;
}

/// <summary>Retries a request after the transient failures that a deployment or a Redis restart causes.</summary>
internal static class RetryPolicy
{
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    // A proxy can request a delay of minutes, although the service recovers within seconds.
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromSeconds(5);

    /// <summary>Sends a request, and retries it with exponential backoff and jitter.</summary>
    /// <param name="send">Sends the request, which must be idempotent.</param>
    /// <param name="shouldRetry">Decides whether to retry, based on the exception and the duration of the outage including the next delay.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="cancellationToken">Cancels a delay.</param>
    public static async Task<T> SendAsync<T>(
        Func<Task<T>> send, Func<LockUnavailableException, TimeSpan, bool> shouldRetry, TimeProvider clock, CancellationToken cancellationToken)
    {
        var outage = TimeSpan.Zero;
        var backoff = new Backoff(MaxBackoff);
        while (true)
        {
            var sentAt = clock.GetTimestamp();
            try
            {
                return await send().ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (IsTransient(failure))
            {
                var retryAfter = (failure.InnerException as TransientResponseException)?.RetryAfter;
                var delay = backoff.NextDelay(Durations.Min(retryAfter ?? TimeSpan.Zero, MaxRetryAfter));
                outage += delay;

                // The duration of a request counts toward the outage only if it timed out. Otherwise, it might have spent that time waiting for the lock.
                if (IsTimeout(failure))
                    outage += clock.GetElapsedTime(sentAt);

                if (!shouldRetry(failure, outage))
                    throw;
                await Task.Delay(delay, clock, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public static bool IsTimeout(LockUnavailableException failure) => failure.InnerException is OperationCanceledException;

    /// <summary>Determines whether the failure gives no evidence that a server exists at the address.</summary>
    public static bool IsUnreachable(LockUnavailableException failure)
    {
        if (failure.InnerException is not HttpRequestException requestFailure)
            return IsTimeout(failure);

        return requestFailure.HttpRequestError is HttpRequestError.NameResolutionError
            or HttpRequestError.ConnectionError
            or HttpRequestError.SecureConnectionError
            or HttpRequestError.InvalidResponse;
    }

    private static bool IsTransient(LockUnavailableException failure) =>
        failure.InnerException is TransientResponseException or HttpRequestException or IOException or OperationCanceledException;
}
