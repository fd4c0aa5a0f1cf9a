using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Elections;

/// <summary>
/// Tells a reader when to read the leader again: after a message on the election's channel, after a connection was
/// lost or restored, or at the end of an interval. Nothing depends on the messages. If a subscription is missing without
/// the client's knowledge, this delays the report by one interval.
/// </summary>
internal sealed class LeaderChangeSignal(RedisConnection connection, TimingWheel wheel, MonotonicClock clock, string channel) : IScheduled, IAsyncDisposable
{
    /// <summary>The longest delay after a lost message.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly RedisChannel _channel = new(channel, RedisChannel.PatternMode.Literal);
    private readonly CancellationTokenSource _ended = new();
    private TaskCompletionSource _woken = New();
    private IConnectionMultiplexer? _subscribedOn;
    private IConnectionMultiplexer? _triedOn;
    private Task? _watched;
    private WheelLinks _links;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>
    /// Returns a task that completes at the next reason to read the leader. Reasons before this call do not count.
    /// Subscribes to the channel if it can.
    /// </summary>
    public async Task<Task> NextAsync()
    {
        var woken = Volatile.Read(ref _woken);
        if (woken.Task.IsCompleted)
            Volatile.Write(ref _woken, woken = New());

        WatchConnection();
        await SubscribeAsync().ConfigureAwait(false);
        if (!wheel.Schedule(this, clock.Now + Interval))
            Wake();
        return woken.Task;
    }

    /// <summary>Completes the task of <see cref="NextAsync"/> sooner than after the interval.</summary>
    public void WakeIn(TimeSpan span)
    {
        if (span < Interval)
            wheel.Schedule(this, clock.Now + span);
    }

    public void OnDue() => Wake();

    public void Wake() => Volatile.Read(ref _woken).TrySetResult();

    public async ValueTask DisposeAsync()
    {
        wheel.Cancel(this);
        // Otherwise the connection, and what waits for the signal, would keep it until the next change of the connection.
        await _ended.CancelAsync().ConfigureAwait(false);
        _ended.Dispose();
        Wake();
        if ((_subscribedOn ?? _triedOn) is { } multiplexer)
            await multiplexer.UnsubscribeAsync(_channel, OnMessage, CommandFlags.FireAndForget).ConfigureAwait(false);
    }

    // Each change of the connection has its own task, which completes at the next change. Follow each task only once.
    private void WatchConnection()
    {
        if (connection.NextChangeAsync() is var change && change != _watched)
            _ = (_watched = change).ContinueWith(_ => Wake(), _ended.Token, TaskContinuationOptions.None, TaskScheduler.Default);
    }

    private async Task SubscribeAsync()
    {
        try
        {
            var multiplexer = await connection.OpenAsync().WaitAsync(Interval, clock.Provider).ConfigureAwait(false);
            if (multiplexer == _subscribedOn)
                return;

            // The client keeps the handler of a failed subscription, so remove it before the next attempt. Otherwise each
            // attempt would add one.
            if (_triedOn is { } tried)
                await tried.UnsubscribeAsync(_channel, OnMessage, CommandFlags.FireAndForget).ConfigureAwait(false);
            _triedOn = multiplexer;
            if (!await multiplexer.TrySubscribeAsync(_channel, OnMessage).WaitAsync(Interval, clock.Provider).ConfigureAwait(false))
                return;
            (_subscribedOn, _triedOn) = (multiplexer, null);
        }
        catch (Exception)
        {
            // Without an answer, or without permission to subscribe, the interval is enough. The next one tries again.
        }
    }

    private void OnMessage(RedisChannel from, RedisValue message) => Wake();

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
