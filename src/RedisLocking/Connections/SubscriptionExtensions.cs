using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Manages subscriptions that correctness doesn't depend on. If there is no connection, the connection is closed, or the user isn't allowed to
/// subscribe, no messages arrive and no exception is thrown.
/// </summary>
internal static class SubscriptionExtensions
{
    /// <summary>Subscribes to the channel. Returns false if this failed.</summary>
    public static Task<bool> TrySubscribeAsync(this IConnectionMultiplexer multiplexer, RedisChannel channel, Action<RedisChannel, RedisValue> onMessage) =>
        TrySendAsync(() => multiplexer.GetSubscriber().SubscribeAsync(channel, onMessage));

    /// <summary>Unsubscribes from a channel on a connection that might stay open. Messages that arrive in the meantime are dropped.</summary>
    /// <param name="multiplexer">The connection.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="onMessage">The handler to remove, or null to remove all handlers.</param>
    /// <param name="flags">The flags that specify whether to wait for the server's reply.</param>
    public static Task UnsubscribeAsync(
        this IConnectionMultiplexer multiplexer,
        RedisChannel channel,
        Action<RedisChannel, RedisValue>? onMessage = null,
        CommandFlags flags = CommandFlags.None) =>
        TrySendAsync(() => multiplexer.GetSubscriber().UnsubscribeAsync(channel, onMessage, flags));

    /// <summary>Unsubscribes from a channel, and waits at most <paramref name="timeout"/> for the reply.</summary>
    public static Task UnsubscribeAsync(
        this IConnectionMultiplexer multiplexer, RedisChannel channel, Action<RedisChannel, RedisValue>? onMessage, TimeSpan timeout, MonotonicClock clock) =>
        TrySendAsync(() => multiplexer.UnsubscribeAsync(channel, onMessage).WaitAsync(timeout, clock.Provider));

    private static async Task<bool> TrySendAsync(Func<Task> send)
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
