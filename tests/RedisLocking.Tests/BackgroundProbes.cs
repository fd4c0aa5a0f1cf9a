using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests;

/// <summary>
/// Waits for the work that a new connection starts in the background, so that it can't race with a test that holds or counts traffic. That work is
/// the probe for a native delete command, the eviction check, the subscriptions, and connecting the spare client.
/// </summary>
/// <remarks>Later checks, such as the role check, become due on the provider's clock. To prevent those, freeze the clock.</remarks>
internal static class BackgroundProbes
{
    /// <summary>Opens the provider's connections and waits until their probes are complete. No lock is acquired.</summary>
    public static async Task UntilProbesCompleteAsync(this ILockProvider locks)
    {
        foreach (var runner in ((IHasConnections)locks).Runners)
        {
            var channel = GetLastChannel(locks, runner);
            await Eventually.BecomesTrueAsync(() => AreCompleteAsync(runner, channel).WithTestTimeout(), "the background probes are complete");
        }
    }

    private static async Task<bool> AreCompleteAsync(ScriptRunner runner, string? channel)
    {
        // Like a call, this starts any probe that is due.
        var client = await runner.OpenAsync(runner.Clock.Now + TestTimeouts.ServerCall);
        if (!IsIdle(runner, client, channel))
            return false;

        // The client can report its first connections as restored, which repeats the probes. It raises those events on the thread pool. They're
        // queued before this reply arrives, and yielding puts this method behind them.
        await client.GetDatabase().PingAsync();
        await Task.Yield();
        return IsIdle(runner, client, channel);
    }

    private static bool IsIdle(ScriptRunner runner, IConnectionMultiplexer client, string? channel)
    {
        var isSubscribed = channel is null || client.GetSubscriber().SubscribedEndpoint(RedisChannel.Literal(channel)) is not null;
        var isProbing = runner.NativeDelete is { IsProbePending: true } || runner.Connection.Eviction is { IsRunning: true };
        var isSpareIdle = runner.Connection.Spare is not { } spare || HasNoPendingCommands(spare.ConnectedClient);
        return isSubscribed && !isProbing && isSpareIdle && HasNoPendingCommands(client);
    }

    private static bool HasNoPendingCommands(IConnectionMultiplexer? client) => client?.GetCounters().TotalOutstanding == 0;

    /// <summary>Returns the channel that a connection subscribes to last, or null for the connection that only waits for replicas.</summary>
    private static string? GetLastChannel(ILockProvider locks, ScriptRunner runner)
    {
        if (locks is not RedisLockProvider provider)
            return runner.Keys.FreedChannel;
        return runner == provider.Scripts.Runner ? runner.Keys.ForcedChannel : null;
    }
}
