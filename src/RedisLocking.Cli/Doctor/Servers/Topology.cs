using System.Net;
using RedisLocking.Cli.Output;
using RedisLocking.Connections;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Represents the servers behind a connection string.</summary>
/// <param name="Setup">The kind of topology, which is one of the constants of this type.</param>
/// <param name="Nodes">The primaries and the replicas that a failover can promote, if they can be addressed directly.</param>
internal sealed record Topology(string Setup, IReadOnlyList<Node> Nodes)
{
    public const string Single = "single";
    public const string Sentinel = "sentinel";
    public const string Cluster = "cluster";
    public const string Sharded = "sharded";

    /// <summary>The advice for Cluster nodes that don't respond.</summary>
    public const string AnnouncedAddressAdvice =
        "Clients connect to the addresses that the Cluster nodes announce. In Docker or behind NAT, set cluster-announce-ip and cluster-announce-port "
        + "on each node to an address that clients can reach.";

    /// <summary>Gets the number of Redis Cluster hash slots that no primary serves.</summary>
    public int UnservedSlots { get; private init; }

    public IReadOnlyList<Node> Responding => [.. Nodes.Where(node => node.IsResponding)];

    /// <summary>Gets the primaries that respond. There is at least one.</summary>
    public IReadOnlyList<Node> Primaries => [.. Responding.Where(node => node.IsPrimary)];

    /// <summary>Discovers and reads the servers.</summary>
    /// <exception cref="Scripting.StoreFailure">No server responds.</exception>
    /// <exception cref="CommandException">No primary responds, or a Cluster doesn't list its nodes.</exception>
    public static async Task<Topology> DiscoverAsync(DoctorClient client)
    {
        var multiplexer = await client.ConnectAsync();
        var servers = multiplexer.GetServers();
        Topology topology;
        if (Connections.ClientTopology.RecognizesCluster(multiplexer))
            topology = await DiscoverClusterAsync(client, servers);
        else
            topology = await DiscoverPrimaryAsync(client, servers);

        if (topology.Primaries.Count == 0)
            throw CommandException.Unavailable($"Redis could not be examined: {topology.DescribeMissingPrimary()}");

        return topology;
    }

    private string DescribeMissingPrimary()
    {
        var unresponsive = Nodes.Where(node => !node.IsResponding).Select(node => node.Address).ToList();
        if (unresponsive.Count == 0)
            return "no primary responds.";

        var description = $"no primary responds. No response from {string.Join(", ", unresponsive)}.";
        return Setup == Cluster ? $"{description} {AnnouncedAddressAdvice}" : description;
    }

    private static async Task<Topology> DiscoverClusterAsync(DoctorClient client, IServer[] servers)
    {
        var cluster = servers.FirstOrDefault(server => server is { IsConnected: true, ClusterConfiguration: not null })?.ClusterConfiguration;
        if (cluster is null)
            throw CommandException.Unavailable($"The Cluster does not list its nodes. The Redis user needs +cluster. {ConnectionRules.GetAdvice(client)}");

        var members = cluster.Nodes.Where(node => node.EndPoint is not null && (node.IsReplica || node.Slots.Count > 0)).ToList();
        var nodes = await Task.WhenAll(members.Select(member => ReadClusterMemberAsync(client, servers, member)));
        var servedSlots = members.SelectMany(member => member.Slots).Sum(range => range.To - range.From + 1);
        return new(Cluster, Sort(nodes)) { UnservedSlots = Scripting.HashSlot.Count - servedSlots };
    }

    private static Task<Node> ReadClusterMemberAsync(DoctorClient client, IServer[] servers, ClusterNode member)
    {
        int? firstSlot = member.Slots.Count > 0 ? member.Slots[0].From : null;
        var node = new Node(member.EndPoint!, IsPrimary: !member.IsReplica) { Slot = firstSlot };

        // The client might not have connected to every node that it has discovered yet, so fall back to a separate connection.
        var server = Array.Find(servers, candidate => candidate.EndPoint.Equals(member.EndPoint));
        return server is { IsConnected: true } ? new NodeReader(server, client).ReadAsync(node) : ReadDirectlyAsync(client, node);
    }

    private static async Task<Topology> DiscoverPrimaryAsync(DoctorClient client, IServer[] servers)
    {
        var nodes = await Task.WhenAll(servers.Select(server =>
        {
            var isPrimary = server is { IsConnected: true, IsReplica: false };
            return new NodeReader(server, client).ReadAsync(new Node(server.EndPoint, isPrimary));
        }));
        if (string.IsNullOrEmpty(client.Options.ServiceName))
            return new(client.HasSlots ? Sharded : Single, Sort(nodes));

        // Connect to the replicas that the primary lists only if Sentinel is used, because clients then use those addresses too. In a managed service,
        // the listed addresses can be private.
        var replicas = nodes
            .SelectMany(node => node.Replicas)
            .Select(Node.ParseEndPoint)
            .OfType<EndPoint>();
        var replicaNodes = await Task.WhenAll(replicas.Select(replica => ReadDirectlyAsync(client, new Node(replica, IsPrimary: false))));
        return new(Sentinel, Sort([.. nodes, .. replicaNodes]));
    }

    private static async Task<Node> ReadDirectlyAsync(DoctorClient client, Node node)
    {
        var options = ClientOptions.ForPrimary(client.Options, node.EndPoint);
        var result = await client.QueryServerAsync<Node>(options, async server => await new NodeReader(server, client).ReadAsync(node));
        return result ?? node;
    }

    private static Node[] Sort(Node[] nodes) => [.. nodes.OrderBy(node => !node.IsPrimary).ThenBy(node => node.Address, StringComparer.Ordinal)];
}
