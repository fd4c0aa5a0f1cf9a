using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Waiting;

/// <summary>
/// Subscribes to the messages about force-released locks, which are published for all logical databases. The messages are only an optimization: a
/// holder that misses one detects the loss at its next renewal.
/// </summary>
internal sealed class ForcedReleaseChannel
{
    private readonly RedisConnection _connection;
    private readonly RedisChannel _channel;
    private readonly MonotonicClock _clock;
    private readonly Action<ForcedReleaseMessage> _onForced;

    /// <summary>Initializes the channel, which subscribes as soon as the connection is open.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="channel">The name of the channel.</param>
    /// <param name="onForced">Called for locks in this logical database.</param>
    public ForcedReleaseChannel(RedisConnection connection, MonotonicClock clock, string channel, Action<ForcedReleaseMessage> onForced)
    {
        _connection = connection;
        _clock = clock;
        _channel = new RedisChannel(channel, RedisChannel.PatternMode.Literal);
        _onForced = onForced;
        connection.WhenOpened(multiplexer => _ = multiplexer.TrySubscribeAsync(_channel, OnMessage));
    }

    /// <summary>Unsubscribes from the channel. This is needed only if the connection outlives this object.</summary>
    public Task CloseAsync(TimeSpan timeout) =>
        _connection.Current?.UnsubscribeAsync(_channel, OnMessage, timeout, _clock) ?? Task.CompletedTask;

    private void OnMessage(RedisChannel channel, RedisValue message)
    {
        if (!ForcedReleaseMessage.TryParse(message, out var forced))
            return;

        if (forced.Database == _connection.Database)
            _onForced(forced);
    }
}
