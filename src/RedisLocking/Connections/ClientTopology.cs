using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Reads the state that a client has cached about its servers, without sending any commands.</summary>
internal static class ClientTopology
{
    /// <summary>The reason to log if a client is replaced while <see cref="HasClosedConnection"/> is true.</summary>
    public const string ClosedConnectionReason = "its connection was closed, for example by a restart of Redis, and a new client connected first";

    /// <summary>The reason to report if <see cref="IsDisposed"/> is true for an application-managed client.</summary>
    public const string DisposedReason =
        "the application's Redis client has been disposed. Do not replace it, because RedisLocking continues to use the first one. "
        + "Alternatively, set ConnectionString so that RedisLocking creates a separate client";

    public static IEnumerable<IServer> GetPrimaries(IConnectionMultiplexer client) =>
        client.GetServers().Where(static server => server is { IsConnected: true, IsReplica: false });

    /// <summary>Determines whether the client has detected that one of its connections is closed, in which case it's trying to reconnect.</summary>
    public static bool HasClosedConnection(IConnectionMultiplexer client) =>
        client.GetServers().Any(static server => !server.IsConnected) || !client.GetSubscriber().IsConnected();

    /// <summary>Determines whether the client has recognized a Cluster. A false result doesn't prove that the server isn't part of one.</summary>
    public static bool RecognizesCluster(IConnectionMultiplexer client) =>
        client.GetServers().Any(static server => server is { IsConnected: true, ServerType: ServerType.Cluster });

    /// <summary>Determines whether the client is connected, but not to any primary.</summary>
    public static bool HasOnlyReplicas(IConnectionMultiplexer client) =>
        Array.Exists(client.GetServers(), static server => server is { IsReplica: true, IsConnected: true }) && !GetPrimaries(client).Any();

    /// <summary>
    /// Determines whether the client sends no scripts to a server because of its cached role. In a Cluster, the client also needs a slot map in which
    /// the server is a primary, and an unresponsive node delays that map.
    /// </summary>
    public static bool TreatsAsReplica(IConnectionMultiplexer client, IServer server)
    {
        var entries = client.GetServers().Select(node => node.ClusterConfiguration?[server.EndPoint]).OfType<ClusterNode>().ToList();
        var isReplicaInEveryMap = entries.Count > 0 && entries.TrueForAll(static entry => entry.IsReplica);
        return server.IsReplica || isReplicaInEveryMap;
    }

    /// <summary>Formats the configured servers for use in messages.</summary>
    public static string FormatEndPoints(IConnectionMultiplexer client) =>
        string.Join(", ", client.GetEndPoints(configuredOnly: true).Select(EndPointFormatter.Format));

    /// <summary>Returns the reason why a connected client can't run scripts, with advice, or null if its cached state shows no problem.</summary>
    public static string? Diagnose(IConnectionMultiplexer client, bool isLibraryManaged) =>
        isLibraryManaged ? DiagnoseLibraryManaged(client) : DiagnoseApplicationManaged(client);

    private static string? DiagnoseLibraryManaged(IConnectionMultiplexer client)
    {
        if (!HasOnlyReplicas(client))
            return null;

        return $"only a replica responds at {FormatEndPoints(client)}, and it rejects writes: unless a failover is in progress, "
            + "connect to the primary, or to the Sentinels with serviceName=…";
    }

    private static string? DiagnoseApplicationManaged(IConnectionMultiplexer client)
    {
        if (IsDisposed(client))
            return DisposedReason;
        if (!HasOnlyReplicas(client))
            return null;

        return "the application's Redis client reaches only a replica, which rejects writes. "
            + "If a failover moves a DNS name to a new primary, the client remains connected to the previous server. "
            + "To fix this, set ConnectionString so that RedisLocking creates a separate client that it can replace";
    }

    /// <summary>Determines whether the client is disposed. Its calls fail like those of a disconnected client, but it can't find its servers.</summary>
    public static bool IsDisposed(IConnectionMultiplexer client)
    {
        if (client.IsConnected || client.GetServers() is not [var server, ..])
            return false;

        try
        {
            client.GetServer(server.EndPoint);
            return false;
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            // A client for a proxy doesn't support the method.
            return error is ArgumentException;
        }
    }
}
