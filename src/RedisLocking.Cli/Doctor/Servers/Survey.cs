using System.Net;
using RedisLocking.Cli.Output;
using RedisLocking.Connections;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Represents the servers behind a connection string.</summary>
/// <param name="Setup">The kind of topology, which is one of the constants of this type.</param>
/// <param name="Nodes">The primaries and the replicas that a failover can promote, if they can be addressed directly.</param>
internal sealed record Survey(string Setup, IReadOnlyList<Node> Nodes)
{
    public const string Single = "single", Sentinel = "sentinel", Cluster = "cluster", Sharded = "sharded";

    /// <summary>Gets the number of Redis Cluster hash slots that no primary serves.</summary>
    public int UnservedSlots { get; private init; }

    public IReadOnlyList<Node> Answering => [.. Nodes.Where(node => node.Answers)];

    /// <summary>Gets the primaries that respond. There is at least one.</summary>
    public IReadOnlyList<Node> Primaries => [.. Answering.Where(node => node.IsPrimary)];

    /// <summary>Discovers and reads the servers.</summary>
    /// <exception cref="Scripting.StoreFailure">No server responds.</exception>
    /// <exception cref="FailedException">No primary responds.</exception>
    public static async Task<Survey> TakeAsync(DoctorClient client)
    {
        var multiplexer = await client.ConnectAsync();
        var servers = multiplexer.GetServers();
        var survey = Connections.ClientView.KnowsCluster(multiplexer)
            ? await OfClusterAsync(client, servers)
            : await OfPrimaryAsync(client, servers);
        return survey.Primaries.Count > 0 ? survey : throw FailedException.Unavailable("Redis could not be examined: no primary responds.");
    }

    private static async Task<Survey> OfClusterAsync(DoctorClient client, IServer[] servers)
    {
        var cluster = servers.FirstOrDefault(server => server is { IsConnected: true, ClusterConfiguration: not null })?.ClusterConfiguration
            ?? throw FailedException.Unavailable($"The Cluster does not list its nodes. The Redis user needs +cluster. {EntryRules.Advice(client)}");
        var members = cluster.Nodes.Where(node => node.EndPoint is not null && (node.IsReplica || node.Slots.Count > 0)).ToList();
        var nodes = await Task.WhenAll(members.Select(member =>
        {
            var node = new Node(member.EndPoint!, !member.IsReplica) { Slot = member.Slots.Count > 0 ? member.Slots[0].From : null };

            // The client can respond before it has connected to all nodes that it has discovered.
            return Array.Find(servers, server => server.EndPoint.Equals(member.EndPoint)) is { IsConnected: true } server
                ? new NodeReader(server, client).ReadAsync(node)
                : VisitAsync(client, node);
        }));
        var servedSlots = members.SelectMany(member => member.Slots).Sum(range => range.To - range.From + 1);
        return new(Cluster, InOrder(nodes)) { UnservedSlots = Scripting.HashSlot.Count - servedSlots };
    }

    private static async Task<Survey> OfPrimaryAsync(DoctorClient client, IServer[] servers)
    {
        var nodes = await Task.WhenAll(servers.Select(server =>
        {
            var isPrimary = server is { IsConnected: true, IsReplica: false };
            return new NodeReader(server, client).ReadAsync(new Node(server.EndPoint, isPrimary));
        }));
        if (string.IsNullOrEmpty(client.Options.ServiceName))
            return new(client.HasSlots ? Sharded : Single, InOrder(nodes));

        // Only with Sentinel do clients connect to the replica addresses that a primary lists. In a managed service, they can be private.
        var replicas = nodes.SelectMany(node => node.Replicas).Select(Node.EndPointOf).OfType<EndPoint>();
        var replicaNodes = await Task.WhenAll(replicas.Select(replica => VisitAsync(client, new Node(replica, IsPrimary: false))));
        return new(Sentinel, InOrder([.. nodes, .. replicaNodes]));
    }

    private static async Task<Node> VisitAsync(DoctorClient client, Node node) => await client.VisitAsync<Node>(
        ConnectionText.OfPrimary(client.Options, node.EndPoint), async server => await new NodeReader(server, client).ReadAsync(node)) ?? node;

    private static Node[] InOrder(Node[] nodes) => [.. nodes.OrderBy(node => !node.IsPrimary).ThenBy(node => node.Address, StringComparer.Ordinal)];
}
