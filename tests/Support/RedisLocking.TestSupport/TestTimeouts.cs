namespace RedisLocking.TestSupport;

/// <summary>Provides timeouts that make a test fail instead of hanging.</summary>
public static class TestTimeouts
{
    /// <summary>The timeout for work that takes longer on a slower machine, such as starting a server. It only detects a hang.</summary>
    public static readonly TimeSpan LongOperation = TimeSpan.FromMinutes(5);

    /// <summary>The deadline for calls to a running server. On a busy machine, a provider's first call can exceed the default deadline.</summary>
    public static readonly TimeSpan ServerCall = TimeSpan.FromSeconds(20);

    /// <summary>The timeout for one event. It must be shorter than the long TTLs and waits, or an expiration could be mistaken for a release.</summary>
    public static readonly TimeSpan EventTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Waits up to one minute for the task to complete.</summary>
    public static Task WithTestTimeout(this Task task) => task.WaitAsync(EventTimeout);

    /// <inheritdoc cref="WithTestTimeout(Task)"/>
    public static Task<T> WithTestTimeout<T>(this Task<T> task) => task.WaitAsync(EventTimeout);

    /// <inheritdoc cref="WithTestTimeout(Task)"/>
    public static Task<T> WithTestTimeout<T>(this ValueTask<T> task) => task.AsTask().WaitAsync(EventTimeout);

    /// <summary>Waits up to the specified time, and returns whether the task has completed. It doesn't throw the task's exception.</summary>
    public static async Task<bool> CompletesWithinAsync(this Task task, TimeSpan timeout)
    {
        await task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return task.IsCompleted;
    }

    /// <summary>Waits until the cancellation token is canceled, and throws <see cref="TimeoutException"/> after one minute.</summary>
    public static async Task WaitForCancellationAsync(this CancellationToken token)
    {
        var canceled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = token.Register(canceled.SetResult);
        await canceled.Task.WithTestTimeout();
    }
}
