using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Asks whether a script may have keys of two hash slots, or of two hash tags. The client's opinion is not enough: it takes a sharded
/// endpoint for one server, and before version 2.12.27 also a Valkey Cluster. All processes must come to the same layout, whatever their client.
/// </summary>
internal sealed class SlotProbe(ClusterDetection cluster, KeySpace keys)
{
    private bool _isRefreshing;

    /// <summary>Asks, and keeps the answer, also if the caller has stopped waiting. The call reads and changes nothing.</summary>
    public async Task<IConnectionMultiplexer> AskAsync(IConnectionMultiplexer client)
    {
        // A user who may not name these keys may still make the real calls. If the server has slots, it refuses the first of them.
        if (ClientView.KnowsCluster(client))
            cluster.Learn(isCluster: true);
        else if (await RefusesAsync(client, keys.InTwoSlots).ConfigureAwait(false) ?? cluster.IsKnownToBeCluster)
            cluster.Learn(isCluster: true, await RefusesAsync(client, keys.InOneSlot).ConfigureAwait(false) ?? false);
        else
            cluster.Learn(isCluster: false);
        return client;
    }

    /// <summary>Asks again in the background, if the server may be another one. One that has gained slots says so by refusing a call.</summary>
    public void Refresh(IConnectionMultiplexer client)
    {
        // One question at a time, so that the answer of an earlier server cannot replace that of a later one.
        if (cluster.HasQuestion && !Interlocked.Exchange(ref _isRefreshing, true))
            _ = RefreshAsync(client);
    }

    private async Task RefreshAsync(IConnectionMultiplexer client)
    {
        try
        {
            if (cluster.TakeQuestion() && (cluster.IsKnownToBeCluster || ClientView.KnowsCluster(client)))
                await AskAsync(client).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // The last answer stays. After a lasting error, only the next change of the connection asks again.
            if (!ServerErrors.ToFailure(error).IsLasting)
                cluster.AskAgain();
        }
        finally
        {
            Volatile.Write(ref _isRefreshing, false);
        }
    }

    /// <summary>Whether the server refuses a script with these keys. Null if the user may not ask.</summary>
    private static async Task<bool?> RefusesAsync(IConnectionMultiplexer client, RedisKey[] together)
    {
        try
        {
            var call = client.GetDatabase().ExecuteAsync("EVAL", (object[])["return 1", together.Length, .. together.Cast<object>()], ScriptRunner.OnPrimary);
            await BlockedThread.Relay(call).ConfigureAwait(false);
            return false;
        }
        catch (Exception error) when (ServerErrors.IsCrossSlot(error))
        {
            return true;
        }
        catch (RedisCommandException error) when (client.GetServers().Any(static server => server.ServerType == ServerType.Twemproxy))
        {
            const string Why = "the connection has proxy=Twemproxy, and twemproxy is not supported, because a script needs several keys in a single slot. "
                + "Connect to one Redis, its Sentinels, or a Cluster";
            throw new StoreFailure(Why, mayHaveRun: false, error) { IsLasting = true };
        }
        catch (Exception error) when (ServerErrors.IsMissingPermission(error))
        {
            return null;
        }
    }
}
