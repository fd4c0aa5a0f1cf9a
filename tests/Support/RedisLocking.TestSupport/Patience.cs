namespace RedisLocking.TestSupport;

/// <summary>Provides timeouts that make a test fail instead of hanging.</summary>
public static class Patience
{
    /// <summary>The timeout for work that takes longer on a slower machine, such as starting a server. It only detects a hang.</summary>
    public static readonly TimeSpan ForWork = TimeSpan.FromMinutes(5);

    /// <summary>The deadline for calls to a running server. On a busy machine, a provider's first call can exceed the default deadline.</summary>
    public static readonly TimeSpan ForCall = TimeSpan.FromSeconds(20);

    // The timeout for one event. It must be shorter than the long TTLs and waits in the tests, or an expiration could be mistaken for a release.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <summary>Waits up to one minute for the task to complete.</summary>
    public static Task WithPatience(this Task task) => task.WaitAsync(Limit);

    /// <inheritdoc cref="WithPatience(Task)"/>
    public static Task<T> WithPatience<T>(this Task<T> task) => task.WaitAsync(Limit);

    /// <inheritdoc cref="WithPatience(Task)"/>
    public static Task<T> WithPatience<T>(this ValueTask<T> task) => task.AsTask().WaitAsync(Limit);

    /// <summary>Waits until the cancellation token is canceled, and throws <see cref="TimeoutException"/> after one minute.</summary>
    public static async Task CancelledAsync(this CancellationToken token)
    {
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = token.Register(cancelled.SetResult);
        await cancelled.Task.WithPatience();
    }
}
