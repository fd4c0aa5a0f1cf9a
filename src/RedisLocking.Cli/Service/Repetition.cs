using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>Indicates that the service or a proxy responded with a transient error.</summary>
/// <param name="retryAfter">The delay from the Retry-After header, if the response has one.</param>
internal sealed class TryLaterException(TimeSpan? retryAfter) : Exception("The response indicates a transient error.")
{
    public TimeSpan? RetryAfter => retryAfter;
}

/// <summary>Retries a request after the transient failures that a deployment or a Redis restart causes.</summary>
internal static class Repetition
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan UsualPause = TimeSpan.FromSeconds(1);

    // A proxy can request a delay of minutes, although the service recovers within seconds.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>Sends a request, and retries it with exponential backoff.</summary>
    /// <param name="send">Sends the request, which must be idempotent.</param>
    /// <param name="goesOn">Decides whether to retry, based on the exception and the duration of the outage including the next delay.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="cancellationToken">Cancels a delay.</param>
    public static async Task<T> SendAsync<T>(
        Func<Task<T>> send, Func<LockUnavailableException, TimeSpan, bool> goesOn, TimeProvider clock, CancellationToken cancellationToken)
    {
        var outage = TimeSpan.Zero;
        for (var least = FirstPause; ; least = Durations.Min(2 * least, UsualPause))
        {
            var sent = clock.GetTimestamp();
            try
            {
                return await send().ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (
                failure.InnerException is TryLaterException or HttpRequestException or IOException or OperationCanceledException)
            {
                var pause = Durations.Clamp((failure.InnerException as TryLaterException)?.RetryAfter ?? least, least, LongestPause);

                // Only a timeout counts toward the outage. A request that failed in another way might have spent its time waiting for the lock.
                outage += pause + (IsTimeout(failure) ? clock.GetElapsedTime(sent) : TimeSpan.Zero);
                if (!goesOn(failure, outage))
                    throw;
                await Task.Delay(pause, clock, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public static bool IsTimeout(LockUnavailableException failure) => failure.InnerException is OperationCanceledException;

    /// <summary>Returns whether the failure gives no evidence that a server exists at the address.</summary>
    public static bool IsUnreached(LockUnavailableException failure) => IsTimeout(failure) || failure.InnerException is HttpRequestException
    {
        HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
            or HttpRequestError.InvalidResponse,
    };
}
