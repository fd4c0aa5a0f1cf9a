using System.Net;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Detects a failover by comparing the roles that a client has cached with their previous values. It sends no commands.</summary>
internal sealed class ServerRoles
{
    private readonly Lock _gate = new();

    // A client caches each server's own role, and in a Cluster also each node's view of all roles. It refreshes them at different times, so they're
    // compared separately. The observer is null for a server's own role.
    private readonly Dictionary<(EndPoint? Observer, EndPoint Server), bool> _isReplica = [];

    /// <summary>Records the current roles, and returns whether one has changed. A server's first role isn't a change.</summary>
    public bool Update(IConnectionMultiplexer client)
    {
        var hasChanged = false;
        lock (_gate)
        {
            foreach (var server in client.GetServers().Where(static server => server.IsConnected))
            {
                hasChanged |= Record_NeedsLock(observer: null, server.EndPoint, server.IsReplica);
                foreach (var node in server.ClusterConfiguration?.Nodes ?? [])
                {
                    if (node.EndPoint is { } nodeAddress)
                        hasChanged |= Record_NeedsLock(server.EndPoint, nodeAddress, node.IsReplica);
                }
            }
        }

        return hasChanged;
    }

    private bool Record_NeedsLock(EndPoint? observer, EndPoint server, bool isReplica)
    {
        var isKnown = _isReplica.TryGetValue((observer, server), out var wasReplica);
        _isReplica[(observer, server)] = isReplica;
        return isKnown && wasReplica != isReplica;
    }
}
