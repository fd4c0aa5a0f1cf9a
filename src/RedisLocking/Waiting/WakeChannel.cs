using System.Globalization;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Waiting;

/// <summary>
/// Receives the handoff messages for the locks that this process waits for. The subscription can be missing without the client detecting it, for
/// example because it's on a server that is no longer the primary. The channel therefore subscribes again whenever a reply indicates that this
/// process isn't subscribed.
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

    /// <summary>Initializes the channel, which subscribes as soon as the connection is open.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="wheel">The timing wheel.</param>
    /// <param name="channel">The name of the channel.</param>
    /// <param name="onUnknown">Called for a handoff that no caller in this process is waiting for. It must release the lock immediately.</param>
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
        // A Cluster node counts only its own subscribers. If messages arrive through another node, one attempt to resubscribe is enough.
        if (_pause == TimeSpan.Zero || !Echo.IsHeard)
            _ = ResubscribeAsync();
    }

    /// <summary>Unsubscribes from the channel. This is needed only if the connection outlives this object.</summary>
    public Task CloseAsync(TimeSpan timeout) =>
        _connection.Current?.UnsubscribeAsync(_channel, onMessage: null, timeout, _clock) ?? Task.CompletedTask;

    private async Task ResubscribeAsync()
    {
        if (_clock.Now < _subscribeAgainAt || Interlocked.Exchange(ref _subscribing, 1) != 0)
            return;
        try
        {
            // The Redis user might not have permission for the channel, so back off exponentially.
            var backoff = _pause == TimeSpan.Zero ? WaitTimes.AskEvery : _pause * 2;
            _pause = backoff < LongestRetry ? backoff : LongestRetry;
            _subscribeAgainAt = _clock.Now + _pause;

            var multiplexer = await _connection.OpenAsync().ConfigureAwait(false);
            await multiplexer.UnsubscribeAsync(_channel).ConfigureAwait(false);
            await multiplexer.TrySubscribeAsync(_channel, OnMessage).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // There's still no connection. The next reply reports the missing subscription again.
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
        else if (TryParseExpiration(text, out var leaseId, out var remaining))
            ExpectEnd(leaseId, remaining);
        else if (Grant.TryParse(text, out var grant) && !TryGrant(grant))
            _onUnknown(grant);
    }

    private static bool TryParseExpiration(string text, out string leaseId, out TimeSpan remaining)
    {
        leaseId = "";
        remaining = default;
        if (!text.StartsWith(EndMessage, StringComparison.Ordinal) || text.Split(' ') is not [_, var time, var id])
            return false;
        if (!int.TryParse(time, CultureInfo.InvariantCulture, out var milliseconds))
            return false;

        leaseId = id;
        remaining = TimeSpan.FromMilliseconds(milliseconds);
        return true;
    }
}
