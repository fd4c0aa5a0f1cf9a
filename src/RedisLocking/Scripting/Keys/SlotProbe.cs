using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Detects whether the server has hash slots, by testing whether a script can use keys from two slots. If it can't, a second probe tests whether
/// keys in the same slot can have different hash tags. The client's own detection isn't sufficient: it treats a sharded endpoint as a single server.
/// </summary>
internal sealed class SlotProbe(ClusterDetection cluster, KeySpace keys)
{
    private bool _isRefreshing;

    private enum ProbeResult
    {
        /// <summary>The server ran the script.</summary>
        Accepted,

        /// <summary>The server rejected the script, because its keys are in different hash slots.</summary>
        CrossSlot,

        /// <summary>The Redis user lacks the permission to run the probe.</summary>
        Denied,
    }

    /// <summary>Probes the server and stores the result, even if the caller has stopped waiting. The probe reads and writes no data.</summary>
    public async Task<IConnectionMultiplexer> ProbeAsync(IConnectionMultiplexer client)
    {
        if (ClientTopology.RecognizesCluster(client))
        {
            cluster.SetResult(isCluster: true);
            return client;
        }

        // A Redis user without permission for the probe keys might still be allowed to make the real calls, so a denied probe keeps the previous
        // result. If the server has hash slots, it rejects the first of those calls, which corrects the result.
        var twoSlotsResult = await SendProbeAsync(client, keys.CrossSlotProbeKeys).ConfigureAwait(false);
        var hasSlots = twoSlotsResult == ProbeResult.Denied ? cluster.IsKnownToBeCluster : twoSlotsResult == ProbeResult.CrossSlot;
        if (hasSlots)
        {
            var oneSlotResult = await SendProbeAsync(client, keys.SameSlotProbeKeys).ConfigureAwait(false);
            cluster.SetResult(isCluster: true, needsEqualTags: oneSlotResult == ProbeResult.CrossSlot);
        }
        else
        {
            cluster.SetResult(isCluster: false);
        }

        return client;
    }

    /// <summary>
    /// Probes again in the background if the server might have changed, but only if it was a Cluster or the client now recognizes one. Any other server
    /// that has gained hash slots reveals that by rejecting a call.
    /// </summary>
    public void Refresh(IConnectionMultiplexer client)
    {
        if (!cluster.IsRefreshRequested)
            return;

        // Run one probe at a time, so that the result from a previous server can't overwrite the result from a later one.
        var wasRefreshing = Interlocked.Exchange(ref _isRefreshing, true);
        if (!wasRefreshing)
            _ = RefreshAsync(client);
    }

    private async Task RefreshAsync(IConnectionMultiplexer client)
    {
        try
        {
            var isRequested = cluster.TakeRefreshRequest();
            if (isRequested && (cluster.IsKnownToBeCluster || ClientTopology.RecognizesCluster(client)))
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

    /// <summary>Sends a script that declares all of the keys without accessing them.</summary>
    private static async Task<ProbeResult> SendProbeAsync(IConnectionMultiplexer client, RedisKey[] probeKeys)
    {
        try
        {
            var call = ClientCommand.Eval("return 1", probeKeys, arguments: []).SendAsync(client);
            await BlockedThread.Relay(call).ConfigureAwait(false);
            return ProbeResult.Accepted;
        }
        catch (Exception error) when (ServerErrors.IsCrossSlot(error))
        {
            return ProbeResult.CrossSlot;
        }
        catch (RedisCommandException error) when (client.GetServers().Any(static server => server.ServerType == ServerType.Twemproxy))
        {
            const string Reason = "the connection has proxy=Twemproxy, and twemproxy is not supported, because a script needs multiple keys in a single slot. "
                + "Connect to one Redis, its Sentinels, or a Cluster";
            throw new StoreFailure(Reason, mayHaveRun: false, error) { IsPermanent = true };
        }
        catch (Exception error) when (ServerErrors.IsMissingPermission(error))
        {
            return ProbeResult.Denied;
        }
    }
}
