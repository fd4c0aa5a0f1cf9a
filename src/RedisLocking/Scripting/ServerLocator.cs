using RedisLocking.Availability;
using RedisLocking.Connections;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Determines which server a call depends on, and what its error reveals about that server. It reads only the cached state of the client. If that
/// state doesn't prove that an error affects all calls to a server, the error is treated as a rejection, which holds back no other call.
/// </summary>
internal sealed class ServerLocator(RedisConnection connection)
{
    private bool IsCluster => connection.Cluster.IsKnownToBeCluster;

    public ServerId Locate(RedisCall call) => call switch
    {
        { OpensConnection: true } => ServerId.Primary,
        { GetKeys: null } => ServerId.Unknown,
        _ => Locate(FindSlot(call)),
    };

    public ServerId Locate(LockKeys keys) => Locate(IsCluster ? HashSlot.FromKey(keys.Lock) : null);

    /// <summary>Returns the server that a transient error applies to, and the state that the error indicates.</summary>
    public (ServerId Server, AvailabilityState State) Classify(RedisCall call, Exception error)
    {
        var slot = FindSlot(call);
        if (slot is { } migratingSlot && ServerErrors.IsSlotMigrating(error))
            return (ServerId.ForMigratingSlot(migratingSlot), AvailabilityState.Rejecting);

        var server = Locate(call);
        var affectsAllCalls = server != ServerId.Unknown && (call.OpensConnection || AffectsAllCalls(slot, error));
        return (server, affectsAllCalls ? AvailabilityState.Unreachable : AvailabilityState.Rejecting);
    }

    /// <summary>Determines whether the server is a shard to which the client has no connection.</summary>
    public bool IsDisconnectedShard(ServerId server) =>
        IsCluster && Array.Exists(connection.Current?.GetServers() ?? [], node => !node.IsConnected && ServerId.ForShard(node.EndPoint) == server);

    private bool AffectsAllCalls(int? slot, Exception error)
    {
        // The client sends the calls for a disconnected shard to another node, so their errors are redirections.
        if (FindShard(slot) is { } shard)
            return !shard.IsConnected || ServerErrors.IsServerBusy(error);

        // Behind a sharded endpoint, an error reply might come from only one shard.
        return !ServerErrors.IsReply(error) || (!IsCluster && ServerErrors.IsServerBusy(error));
    }

    private ServerId Locate(int? slot)
    {
        if (FindShard(slot) is { } shard)
            return ServerId.ForShard(shard.EndPoint);

        var hasOnePrimary = !IsCluster || connection.Current?.GetServers().Length == 1;
        return hasOnePrimary ? ServerId.Primary : ServerId.Unknown;
    }

    /// <summary>Returns the primary of a hash slot, or null if the client has no map of a Cluster or no node serves the slot.</summary>
    private IServer? FindShard(int? slot)
    {
        if (slot is null || connection.Current is not { } client)
            return null;

        // The map of a disconnected node might precede a failover. It's still needed, because newer maps omit a primary that has failed.
        var nodes = client.GetServers();
        var primary = nodes
            .OrderByDescending(static node => node.IsConnected)
            .Select(node => node.ClusterConfiguration?.GetBySlot(slot.Value)?.EndPoint)
            .FirstOrDefault(static endPoint => endPoint is not null);
        return Array.Find(nodes, node => node.EndPoint.Equals(primary));
    }

    private int? FindSlot(RedisCall call)
    {
        if (!IsCluster)
            return null;

        try
        {
            return call.GetKeys?.Invoke(true) is [var key, ..] ? HashSlot.FromKey(key.ToString()) : null;
        }
        catch (StoreFailure)
        {
            // The keys aren't valid in a Cluster, which the attempt reports.
            return null;
        }
    }
}
