using System.Globalization;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Waiting;

/// <summary>
/// Receives the handoff messages for the locks that this process waits for. In a handoff, Redis reserves a released lock for the next waiter in its
/// queue. The subscription can be missing without the client detecting it, for example because it's on a server that is no longer the primary. The
/// channel therefore subscribes again whenever a reply indicates that this process isn't subscribed.
/// </summary>
internal sealed class WakeChannel : WaiterRegistry
{
    // In addition to handoff messages, the scripts Waiting/places.lua and Waiting/alert.lua publish the following:
    //   "echo"                             A probe, which confirms that messages arrive.
    //   "alert <lease ID>"                 The lock that this ID waits for might become free without a message, for example after a handoff to another waiter.
    //   "ends <milliseconds> <lease ID>"   The lock that this ID waits for might be free after that time, without a handoff.
    private const string ProbeMessage = "echo";
    private const string AlertMessage = "alert ";
    private const string ExpirationMessage = "ends";

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(10);

    private readonly RedisConnection _connection;
    private readonly RedisChannel _channel;
    private readonly Action<HandoffMessage> _onUnexpectedHandoff;
    private readonly MonotonicClock _clock;
    private int _subscribing;
    private TimeSpan _subscribeAgainAt;

    // The current backoff between attempts to resubscribe, or zero if there has been no attempt since a reply last confirmed the subscription.
    private TimeSpan _retryDelay;

    /// <summary>Initializes the channel, which subscribes as soon as the connection is open.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="wheel">The timing wheel.</param>
    /// <param name="channel">The name of the channel.</param>
    /// <param name="onUnexpectedHandoff">Called for a handoff that no caller in this process is waiting for. It must release the lock immediately.</param>
    public WakeChannel(RedisConnection connection, MonotonicClock clock, TimingWheel wheel, string channel, Action<HandoffMessage> onUnexpectedHandoff)
        : base(wheel)
    {
        _connection = connection;
        _clock = clock;
        _channel = new RedisChannel(channel, RedisChannel.PatternMode.Literal);
        _onUnexpectedHandoff = onUnexpectedHandoff;
        _connection.WhenOpened(multiplexer => _ = multiplexer.TrySubscribeAsync(_channel, OnMessage));
        _connection.WhenChanged(Probe.Reset);
    }

    public override void OnSubscribed() => _retryDelay = TimeSpan.Zero;

    public override void OnNotSubscribed()
    {
        // A Cluster node counts only its own subscribers. If messages arrive through another node, one attempt to resubscribe is enough.
        var isFirstAttempt = _retryDelay == TimeSpan.Zero;
        if (isFirstAttempt || !Probe.IsDeliveryConfirmed)
            _ = ResubscribeAsync();
    }

    /// <summary>Unsubscribes from the channel. This is needed only if the connection outlives this object.</summary>
    public Task CloseAsync(TimeSpan timeout) =>
        _connection.Current?.UnsubscribeAsync(_channel, onMessage: null, timeout, _clock) ?? Task.CompletedTask;

    private async Task ResubscribeAsync()
    {
        if (_clock.Now < _subscribeAgainAt)
            return;

        var isAlreadySubscribing = Interlocked.Exchange(ref _subscribing, 1) != 0;
        if (isAlreadySubscribing)
            return;

        try
        {
            // The Redis user might not have permission for the channel, so back off exponentially.
            var backoff = _retryDelay == TimeSpan.Zero ? WaitTimes.PollInterval : _retryDelay * 2;
            _retryDelay = backoff < MaxRetryDelay ? backoff : MaxRetryDelay;
            _subscribeAgainAt = _clock.Now + _retryDelay;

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
            Probe.Reset();
        }
    }

    private void OnMessage(RedisChannel channel, RedisValue message)
    {
        var text = (string?)message ?? "";
        if (text == ProbeMessage)
            Probe.OnReceived();
        else if (text.StartsWith(AlertMessage, StringComparison.Ordinal))
            Alert(text[AlertMessage.Length..]);
        else if (TryParseExpiration(text, out var leaseId, out var remaining))
            NotifyOfExpiration(leaseId, remaining);
        else if (HandoffMessage.TryParse(text, out var handoff))
            OnHandoff(handoff);
    }

    private void OnHandoff(in HandoffMessage handoff)
    {
        if (!TryDeliverHandoff(handoff))
            _onUnexpectedHandoff(handoff);
    }

    /// <summary>Parses a message of the form <c>ends 1500 leaseId</c>, in which the number is the remaining time in milliseconds.</summary>
    private static bool TryParseExpiration(string text, out string leaseId, out TimeSpan remaining)
    {
        leaseId = "";
        remaining = default;
        if (!text.StartsWith(ExpirationMessage, StringComparison.Ordinal))
            return false;
        if (text.Split(' ') is not [_, var time, var id])
            return false;
        if (!int.TryParse(time, CultureInfo.InvariantCulture, out var milliseconds))
            return false;

        leaseId = id;
        remaining = TimeSpan.FromMilliseconds(milliseconds);
        return true;
    }
}
