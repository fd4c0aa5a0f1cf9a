using System.Collections.Concurrent;
using System.Net;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Observes a client's first attempt to connect to each server, to distinguish a failed connection from a slow one. The task that creates a client
/// doesn't: even after "Connection refused", it can wait for the whole <c>connectTimeout</c>.
/// </summary>
/// <param name="serverCount">The number of servers in the client's options.</param>
internal sealed class FirstAttempts(int serverCount)
{
    // The client raises its event on the thread pool, possibly after it has been created. This is real time, because an injected clock might be frozen.
    private static readonly TimeSpan EventDelay = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<EndPoint, bool> _succeeded = new();
    private readonly TaskCompletionSource<Exception?> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a value indicating whether the first attempt has failed for every server.</summary>
    public bool HaveFailed => _succeeded.Count(static attempt => !attempt.Value) >= serverCount;

    /// <summary>Returns the exception of the first failed attempt, or null if none is reported shortly.</summary>
    public async Task<Exception?> WaitForFailureAsync()
    {
        Task reported = _failure.Task.WaitAsync(EventDelay, TimeProvider.System);
        await reported.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _failure.Task.IsCompleted ? _failure.Task.Result : null;
    }

    /// <summary>Handles <see cref="ConfigurationOptions.ConnectionAttemptCompleted"/>.</summary>
    public void OnCompleted(object? sender, ConnectionAttemptCompletedEventArgs attempt)
    {
        if (attempt is not { ConnectionType: ConnectionType.Interactive, EndPoint: { } server })
            return;

        _succeeded.TryAdd(server, attempt.IsSuccess);
        if (!attempt.IsSuccess)
            _failure.TrySetResult(attempt.Exception);
    }
}
