using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Elections;

/// <summary>
/// Signals a reader, such as a <see cref="LeaderReader"/>, to read its data again when a message arrives on a Redis pub/sub channel, when the state
/// of the connection changes, or when the polling interval elapses. The messages are only an optimization. If the subscription is lost and the client
/// doesn't detect that, polling still reports a change at most one interval late.
/// </summary>
internal sealed class ChangeSignal(RedisConnection connection, TimingWheel wheel, MonotonicClock clock, string channel) : IScheduled, IAsyncDisposable
{
    /// <summary>The polling interval, which is the maximum delay after a lost message. It's also the timeout for connecting and for subscribing.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly RedisChannel _channel = new(channel, RedisChannel.PatternMode.Literal);
    private readonly CancellationTokenSource _disposalSource = new();
    private TaskCompletionSource _nextSignal = CreateSignal();
    private IConnectionMultiplexer? _subscribedClient;
    private IConnectionMultiplexer? _attemptedClient;
    private Task? _watchedChange;
    private WheelLinks _links;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>
    /// Subscribes to the channel if possible, and returns a task that completes at the next signal. Signals before this call are ignored.
    /// </summary>
    public async Task<Task> NextAsync()
    {
        var nextSignal = Volatile.Read(ref _nextSignal);
        if (nextSignal.Task.IsCompleted)
        {
            nextSignal = CreateSignal();
            Volatile.Write(ref _nextSignal, nextSignal);
        }

        WatchConnection();
        await SubscribeAsync().ConfigureAwait(false);
        var isScheduled = wheel.Schedule(this, clock.Now + PollInterval);
        if (!isScheduled)
            Wake();
        return nextSignal.Task;
    }

    /// <summary>Completes the task from <see cref="NextAsync"/> after <paramref name="delay"/>, if that's shorter than the interval.</summary>
    public void WakeIn(TimeSpan delay)
    {
        if (delay < PollInterval)
            wheel.Schedule(this, clock.Now + delay);
    }

    public void OnDue() => Wake();

    public void Wake() => Volatile.Read(ref _nextSignal).TrySetResult();

    public async ValueTask DisposeAsync()
    {
        wheel.Cancel(this);

        // Remove the continuation on the connection's change task. Otherwise, it would keep this object alive until the next change.
        await _disposalSource.CancelAsync().ConfigureAwait(false);
        _disposalSource.Dispose();
        Wake();
        var multiplexer = _subscribedClient ?? _attemptedClient;
        if (multiplexer is not null)
            await multiplexer.UnsubscribeAsync(_channel, OnMessage, CommandFlags.FireAndForget).ConfigureAwait(false);
    }

    // NextChangeAsync returns the same task until the connection changes, so add a continuation only if the task is a new one.
    private void WatchConnection()
    {
        var change = connection.NextChangeAsync();
        if (change == _watchedChange)
            return;

        _watchedChange = change;
        _ = change.ContinueWith(_ => Wake(), _disposalSource.Token, TaskContinuationOptions.None, TaskScheduler.Default);
    }

    private async Task SubscribeAsync()
    {
        try
        {
            var multiplexer = await connection.OpenAsync().WaitAsync(PollInterval, clock.Provider).ConfigureAwait(false);
            if (multiplexer == _subscribedClient)
                return;

            // The client retains the handler of a failed subscription. Remove it first, so that handlers don't accumulate with each attempt.
            if (_attemptedClient is { } previousClient)
                await previousClient.UnsubscribeAsync(_channel, OnMessage, CommandFlags.FireAndForget).ConfigureAwait(false);
            _attemptedClient = multiplexer;
            var isSubscribed = await multiplexer.TrySubscribeAsync(_channel, OnMessage).WaitAsync(PollInterval, clock.Provider).ConfigureAwait(false);
            if (!isSubscribed)
                return;
            _subscribedClient = multiplexer;
            _attemptedClient = null;
        }
        catch (Exception)
        {
            // Redis is unavailable or denies the subscription. Rely on the interval, and try again on the next call.
        }
    }

    private void OnMessage(RedisChannel from, RedisValue message) => Wake();

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
