using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Probes whether a script can use keys from two hash slots, or with two hash tags. The client's own detection isn't sufficient: it
/// treats a sharded endpoint as a single server, and before version 2.12.27, a Valkey Cluster too. All processes must use the same
/// key layout, regardless of their client version.
/// </summary>
internal sealed class SlotProbe(ClusterDetection cluster, KeySpace keys)
{
    private bool _isRefreshing;

    /// <summary>Probes the server and stores the result, even if the caller has stopped waiting. The probe reads and writes no data.</summary>
    public async Task<IConnectionMultiplexer> ProbeAsync(IConnectionMultiplexer client)
    {
        // A Redis user without permission for the probe keys might still be allowed to make the real calls. If the server has hash slots, it rejects
        // the first of those calls.
        if (ClientView.RecognizesCluster(client))
        {
            cluster.SetResult(isCluster: true);
            return client;
        }

        var hasSlots = await RejectsAsync(client, keys.InTwoSlots).ConfigureAwait(false) ?? cluster.IsKnownToBeCluster;
        if (hasSlots)
        {
            var needsEqualTags = await RejectsAsync(client, keys.InOneSlot).ConfigureAwait(false) ?? false;
            cluster.SetResult(isCluster: true, needsEqualTags);
        }
        else
        {
            cluster.SetResult(isCluster: false);
        }

        return client;
    }

    /// <summary>
    /// Probes again in the background if the server might have changed. A server that has gained hash slots reveals that by rejecting a call.
    /// </summary>
    public void Refresh(IConnectionMultiplexer client)
    {
        // Run one probe at a time, so that the result from a previous server can't overwrite the result from a later one.
        if (cluster.IsRefreshRequested && !Interlocked.Exchange(ref _isRefreshing, true))
            _ = RefreshAsync(client);
    }

    private async Task RefreshAsync(IConnectionMultiplexer client)
    {
        try
        {
            if (cluster.TakeRefreshRequest() && (cluster.IsKnownToBeCluster || ClientView.RecognizesCluster(client)))
                await ProbeAsync(client).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // Keep the previous result. After a permanent error, only the next connection change triggers another probe.
            if (!ServerErrors.ToFailure(error).IsPermanent)
                cluster.RequestRefresh();
        }
        finally
        {
            Volatile.Write(ref _isRefreshing, false);
        }
    }

    /// <summary>Returns whether the server rejects a script that uses the keys together, or null if the Redis user lacks permission.</summary>
    private static async Task<bool?> RejectsAsync(IConnectionMultiplexer client, RedisKey[] probeKeys)
    {
        try
        {
            object[] arguments = ["return 1", probeKeys.Length, .. probeKeys.Cast<object>()];
            var call = client.GetDatabase().ExecuteAsync("EVAL", arguments, ScriptRunner.OnPrimary);
            await BlockedThread.Relay(call).ConfigureAwait(false);
            return false;
        }
        catch (Exception error) when (ServerErrors.IsCrossSlot(error))
        {
            return true;
        }
        catch (RedisCommandException error) when (client.GetServers().Any(static server => server.ServerType == ServerType.Twemproxy))
        {
            const string Reason = "the connection has proxy=Twemproxy, and twemproxy is not supported, because a script needs multiple keys in a single slot. "
                + "Connect to one Redis, its Sentinels, or a Cluster";
            throw new StoreFailure(Reason, mayHaveRun: false, error) { IsPermanent = true };
        }
        catch (Exception error) when (ServerErrors.IsMissingPermission(error))
        {
            return null;
        }
    }
}
