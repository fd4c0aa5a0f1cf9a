using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Closes library-managed clients without letting an unresponsive server block the caller.</summary>
internal static class ClientShutdown
{
    // Without this limit, closing would wait for the client's AsyncTimeout, which the library sets to at least 90 s. That's longer than a process
    // typically has to shut down.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Closes the client when its pending calls complete, or after <see cref="DrainTimeout"/>.</summary>
    public static async Task DrainAsync(IConnectionMultiplexer client, MonotonicClock clock)
    {
        try
        {
            await client.CloseAsync().WaitAsync(DrainTimeout, clock.Provider).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            await client.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
        }
    }

    /// <summary>Closes the client, if there is one, without waiting for its calls. A client that is still connecting is closed later.</summary>
    public static Task AbortAsync(Task<IConnectionMultiplexer>? connecting)
    {
        if (connecting is null)
            return Task.CompletedTask;
        var closing = CloseWhenConnectedAsync();
        return connecting.IsCompleted ? closing : Task.CompletedTask;

        async Task CloseWhenConnectedAsync()
        {
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (connecting.IsCompletedSuccessfully)
                await connecting.Result.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
        }
    }
}
