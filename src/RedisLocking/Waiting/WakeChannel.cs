using System.Collections.Concurrent;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Waiting;

/// <summary>
/// The channel that tells this process about locks that were handed off to it. Nothing depends on these messages: the
/// next ask finds a grant whose message was lost. A subscription can be missing although the client believes that it
/// exists, for example because it is on a server that is no longer the primary. If an ask finds that this process is not
/// subscribed, the subscription is therefore renewed.
/// </summary>
internal sealed class WakeChannel : IWakeChannel
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, IWakeable> _waiting = new(StringComparer.Ordinal);
    private readonly RedisConnection _connection;
    private readonly RedisChannel _channel;
    private readonly Action<Grant> _onUnknown;
    private readonly MonotonicClock _clock;
    private int _subscribing;
    private TimeSpan _subscribeAgainAt;
    private TimeSpan _pause;

    /// <summary>Subscribes as soon as there is a connection.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="channel">The name of the channel.</param>
    /// <param name="onUnknown">Called for a grant that nothing in this process waits for. It must give the lock back at once.</param>
    public WakeChannel(RedisConnection connection, MonotonicClock clock, string channel, Action<Grant> onUnknown)
    {
        _connection = connection;
        _clock = clock;
        _channel = new RedisChannel(channel, RedisChannel.PatternMode.Literal);
        _onUnknown = onUnknown;
        _connection.WhenOpened(multiplexer => _ = multiplexer.TrySubscribeAsync(_channel, OnMessage));
    }

    public void Add(string leaseId, IWakeable waiting) => _waiting[leaseId] = waiting;

    public void Remove(string leaseId) => _waiting.TryRemove(leaseId, out _);

    public void OnSubscribed() => _pause = TimeSpan.Zero;

    public void OnNotSubscribed() => _ = ResubscribeAsync();

    /// <summary>Unsubscribes. For a connection that outlives this object.</summary>
    public Task CloseAsync(TimeSpan timeout) =>
        _connection.Current?.UnsubscribeAsync(_channel, onMessage: null, timeout, _clock) ?? Task.CompletedTask;

    private async Task ResubscribeAsync()
    {
        if (Interlocked.Exchange(ref _subscribing, 1) != 0)
            return;
        try
        {
            // A node counts only its own subscribers. If this process has subscribed on another node, subscribing again
            // does not help. The pauses therefore get longer.
            var now = _clock.Now;
            if (now < _subscribeAgainAt)
                return;
            _pause = _pause == TimeSpan.Zero ? WaitTimes.AskEvery : _pause * 2 < LongestPause ? _pause * 2 : LongestPause;
            _subscribeAgainAt = now + _pause;

            var multiplexer = await _connection.OpenAsync().ConfigureAwait(false);
            await multiplexer.UnsubscribeAsync(_channel).ConfigureAwait(false);
            await multiplexer.TrySubscribeAsync(_channel, OnMessage).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // There is still no connection. The next ask reports this again.
        }
        finally
        {
            Volatile.Write(ref _subscribing, 0);
        }
    }

    private void OnMessage(RedisChannel channel, RedisValue message)
    {
        if (!Grant.TryParse(message, out var grant))
            return;
        if (!_waiting.TryGetValue(grant.LeaseId, out var waiting) || !waiting.OnGrantMessage(grant))
            _onUnknown(grant);
    }
}
