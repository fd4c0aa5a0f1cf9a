namespace RedisLocking.TestSupport;

/// <summary>How long a test waits for what must happen, before it fails instead of hanging.</summary>
public static class Patience
{
    /// <summary>The limit for work that takes longer on a slower machine, such as the start of a server. It only detects a hang.</summary>
    public static readonly TimeSpan ForWork = TimeSpan.FromMinutes(5);

    /// <summary>The deadline for calls to a server that runs. On a busy machine, the first call of a provider can outlast the default.</summary>
    public static readonly TimeSpan ForCall = TimeSpan.FromSeconds(20);

    // The limit for one event. It must stay below the long TTLs and waits of the tests, or an expiry could pass for a release.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <summary>Waits for the task, a minute at most.</summary>
    public static Task WithPatience(this Task task) => task.WaitAsync(Limit);

    /// <inheritdoc cref="WithPatience(Task)"/>
    public static Task<T> WithPatience<T>(this Task<T> task) => task.WaitAsync(Limit);

    /// <inheritdoc cref="WithPatience(Task)"/>
    public static Task<T> WithPatience<T>(this ValueTask<T> task) => task.AsTask().WaitAsync(Limit);

    /// <summary>Returns when the token is cancelled, a minute later at most with an error.</summary>
    public static async Task CancelledAsync(this CancellationToken token)
    {
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = token.Register(cancelled.SetResult);
        await cancelled.Task.WithPatience();
    }
}
