using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Subscribes to channels that nothing depends on. Without a connection or the permission to subscribe, or if the connection was closed, no
/// messages arrive, and no exception is thrown.
/// </summary>
internal static class Listening
{
    /// <summary>Subscribes to the channel. Returns false if this failed.</summary>
    public static Task<bool> TrySubscribeAsync(this IConnectionMultiplexer multiplexer, RedisChannel channel, Action<RedisChannel, RedisValue> onMessage) =>
        IsDoneAsync(() => multiplexer.GetSubscriber().SubscribeAsync(channel, onMessage));

    /// <summary>Unsubscribes from a connection that may stay open. Messages that arrive in the meantime are dropped.</summary>
    /// <param name="multiplexer">The connection.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="onMessage">The subscriber to remove. Null removes all.</param>
    /// <param name="flags">Whether to wait for the answer of the server.</param>
    public static Task UnsubscribeAsync(
        this IConnectionMultiplexer multiplexer, RedisChannel channel, Action<RedisChannel, RedisValue>? onMessage = null, CommandFlags flags = CommandFlags.None) =>
        IsDoneAsync(() => multiplexer.GetSubscriber().UnsubscribeAsync(channel, onMessage, flags));

    /// <summary>Same, with a timeout.</summary>
    public static Task UnsubscribeAsync(
        this IConnectionMultiplexer multiplexer, RedisChannel channel, Action<RedisChannel, RedisValue>? onMessage, TimeSpan timeout, MonotonicClock clock) =>
        IsDoneAsync(() => multiplexer.UnsubscribeAsync(channel, onMessage).WaitAsync(timeout, clock.Provider));

    private static async Task<bool> IsDoneAsync(Func<Task> send)
    {
        try
        {
            await send().ConfigureAwait(false);
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }
}
