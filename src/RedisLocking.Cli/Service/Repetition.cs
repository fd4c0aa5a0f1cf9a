using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>The service, or a proxy before it, answered that the request may succeed later.</summary>
/// <param name="retryAfter">The pause that the answer asks for, if it names one.</param>
internal sealed class TryLaterException(TimeSpan? retryAfter) : Exception("The answer says to try again later.")
{
    public TimeSpan? RetryAfter => retryAfter;
}

/// <summary>Sends a request again after failures that a deployment or a restart of Redis causes.</summary>
internal static class Repetition
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan UsualPause = TimeSpan.FromSeconds(1);

    // A proxy may ask for minutes, although the service is back after seconds.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <param name="send">Sends the request, which must be safe to repeat.</param>
    /// <param name="goesOn">Decides whether to repeat. It gets the failure, and how long the outage will have lasted after the next pause.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="cancellationToken">Cancels a pause.</param>
    public static async Task<T> SendAsync<T>(Func<Task<T>> send, Func<LockUnavailableException, TimeSpan, bool> goesOn, TimeProvider clock, CancellationToken cancellationToken)
    {
        var outage = TimeSpan.Zero;
        for (var least = FirstPause; ; least = Durations.Min(2 * least, UsualPause))
        {
            var sent = clock.GetTimestamp();
            try
            {
                return await send().ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (failure.InnerException is TryLaterException or HttpRequestException or IOException or OperationCanceledException)
            {
                var pause = Durations.Clamp((failure.InnerException as TryLaterException)?.RetryAfter ?? least, least, LongestPause);

                // A request that failed in another way may have spent its time in the queue of the lock.
                outage += pause + (IsTimeout(failure) ? clock.GetElapsedTime(sent) : TimeSpan.Zero);
                if (!goesOn(failure, outage))
                    throw;
                await Task.Delay(pause, clock, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public static bool IsTimeout(LockUnavailableException failure) => failure.InnerException is OperationCanceledException;

    /// <summary>Whether nothing shows that a server has this address.</summary>
    public static bool IsUnreached(LockUnavailableException failure) => IsTimeout(failure) || failure.InnerException is HttpRequestException
    {
        HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError or HttpRequestError.InvalidResponse,
    };
}
