using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>What a client believes about its servers. Reading it sends no command.</summary>
internal static class ClientView
{
    public static IEnumerable<IServer> Primaries(IConnectionMultiplexer client) => client.GetServers().Where(static server => server is { IsConnected: true, IsReplica: false });

    /// <summary>Whether the client has recognized a Cluster. It may miss one.</summary>
    public static bool KnowsCluster(IConnectionMultiplexer client) => client.GetServers().Any(static server => server is { IsConnected: true, ServerType: ServerType.Cluster });

    /// <summary>Whether the client is connected, but to no primary.</summary>
    public static bool HasOnlyReplicas(IConnectionMultiplexer client) =>
        client.GetServers().Any(static server => server is { IsConnected: true, IsReplica: true }) && !Primaries(client).Any();

    /// <summary>
    /// Whether a server has listed the nodes of its Cluster, but the client takes it for a single server, and so ignores hash slots. Before version
    /// 2.12.27, the client looks for a field of <c>INFO</c> that not every server has. With RESP3 it reads the answer to <c>HELLO</c>.
    /// </summary>
    public static bool MissesCluster(IConnectionMultiplexer client) =>
        client.GetServers().Any(static server => server is { IsConnected: true, ServerType: ServerType.Standalone, ClusterConfiguration: not null, Protocol: RedisProtocol.Resp2 });

    /// <summary>The configured servers, for people.</summary>
    public static string NameOf(IConnectionMultiplexer client) => string.Join(", ", client.GetEndPoints(configuredOnly: true).Select(EndPointText.Of));

    /// <summary>Why a connected client cannot run scripts, with the cure. Null if its view gives no reason.</summary>
    public static string? Diagnose(IConnectionMultiplexer client, bool isOurs) => isOurs switch
    {
        true when HasOnlyReplicas(client) => $"only a replica answers at {NameOf(client)}, and it takes no writes: unless a failover is under way, connect to the primary, or to the Sentinels with serviceName=…",
        false when HasOnlyReplicas(client) => "the application's Redis client reaches only a replica, which takes no writes. After a failover behind one DNS name it stays there: set ConnectionString, so that RedisLocking has a client that it can replace",
        false when MissesCluster(client) => "the application's Redis client takes the Cluster for a single server: set protocol=resp3 for it, or use StackExchange.Redis 2.12.27 or later",
        _ => null,
    };
}
