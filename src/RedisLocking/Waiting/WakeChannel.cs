using System.Globalization;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Waiting;

/// <summary>
/// The channel that tells this process about hand-offs of the locks that it waits for. A subscription can be missing although the client
/// believes that it exists, for example because it is on a server that is no longer the primary. If a call finds that this process
/// is not subscribed, the subscription is therefore renewed.
/// </summary>
internal sealed class WakeChannel : WaitingIds
{
    // The messages of Waiting/places.lua, Waiting/alert.lua and Contention/minhold.lua.
    private const string EchoMessage = "echo";
    private const string AlertMessage = "alert ";
    private const string EndMessage = "ends";

    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(10);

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
    /// <param name="wheel">The timer.</param>
    /// <param name="channel">The name of the channel.</param>
    /// <param name="onUnknown">Called for a grant that nothing in this process waits for. It must give the lock back at once.</param>
    public WakeChannel(RedisConnection connection, MonotonicClock clock, TimingWheel wheel, string channel, Action<Grant> onUnknown)
        : base(wheel)
    {
        _connection = connection;
        _clock = clock;
        _channel = new RedisChannel(channel, RedisChannel.PatternMode.Literal);
        _onUnknown = onUnknown;
        _connection.WhenOpened(multiplexer => _ = multiplexer.TrySubscribeAsync(_channel, OnMessage));
        _connection.WhenChanged(Echo.Forget);
    }

    public override void OnSubscribed() => _pause = TimeSpan.Zero;

    public override void OnNotSubscribed()
    {
        // A node counts only its own subscribers. If messages arrive through another node, one attempt is enough.
        if (_pause == TimeSpan.Zero || !Echo.IsHeard)
            _ = ResubscribeAsync();
    }

    /// <summary>Unsubscribes. For a connection that outlives this object.</summary>
    public Task CloseAsync(TimeSpan timeout) =>
        _connection.Current?.UnsubscribeAsync(_channel, onMessage: null, timeout, _clock) ?? Task.CompletedTask;

    private async Task ResubscribeAsync()
    {
        if (_clock.Now < _subscribeAgainAt || Interlocked.Exchange(ref _subscribing, 1) != 0)
            return;
        try
        {
            // The user may have no right to the channel, so the pauses get longer.
            _pause = _pause == TimeSpan.Zero ? WaitTimes.AskEvery : _pause * 2 < LongestRetry ? _pause * 2 : LongestRetry;
            _subscribeAgainAt = _clock.Now + _pause;

            var multiplexer = await _connection.OpenAsync().ConfigureAwait(false);
            await multiplexer.UnsubscribeAsync(_channel).ConfigureAwait(false);
            await multiplexer.TrySubscribeAsync(_channel, OnMessage).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // There is still no connection. The next call reports this again.
        }
        finally
        {
            Volatile.Write(ref _subscribing, 0);
            Echo.Forget();
        }
    }

    private void OnMessage(RedisChannel channel, RedisValue message)
    {
        var text = (string?)message ?? "";
        if (text == EchoMessage)
            Echo.OnHeard();
        else if (text.StartsWith(AlertMessage, StringComparison.Ordinal))
            Alert(text[AlertMessage.Length..]);
        else if (text.StartsWith(EndMessage, StringComparison.Ordinal) && text.Split(' ') is [_, var left, var id] && int.TryParse(left, CultureInfo.InvariantCulture, out var milliseconds))
            ExpectEnd(id, TimeSpan.FromMilliseconds(milliseconds));
        else if (Grant.TryParse(text, out var grant) && !TryGrant(grant))
            _onUnknown(grant);
    }
}
