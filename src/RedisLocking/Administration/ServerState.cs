using System.Globalization;

namespace RedisLocking.Administration;

/// <summary>Contains the server state that determines which keys can be scanned and whether a scan position is still valid.</summary>
/// <param name="Node">The ID of the Cluster node, or <see cref="OnlyNode"/>.</param>
/// <param name="Slots">The hash slots for which the server has all keys. A slot that is being migrated isn't in any server's set.</param>
/// <param name="Run">Identifies the server process. A scan position is valid only for one process, because each orders its keys differently.</param>
internal sealed record ServerState(string Node, SlotSet Slots, ServerRun Run)
{
    /// <summary>The placeholder node ID for an endpoint that is scanned as a single server, such as a standalone server or a proxy.</summary>
    public const string OnlyNode = "-";

    // The indexes of the fields in a line of CLUSTER NODES, such as "07c3… 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-5460 7000".
    private const int IdIndex = 0;
    private const int AddressIndex = 1;
    private const int FlagsIndex = 2;
    private const int FirstSlotIndex = 8;

    /// <summary>Parses a node's reply to CLUSTER NODES. Only the node's information about itself is used, because the rest can be stale.</summary>
    public static ServerState FromClusterNodes(string clusterNodes, ServerRun run)
    {
        var lines = clusterNodes.Split('\n', StringSplitOptions.TrimEntries);
        var nodes = lines
            .Select(line => line.Split(' '))
            .Where(node => node.Length >= FirstSlotIndex)
            .ToList();

        // A proxy might not mark any line as "myself".
        var self = nodes.Find(node => node[FlagsIndex].Contains("myself", StringComparison.Ordinal)) ?? FindOnlyNodeWithSlots(nodes);
        if (self is null)
            return new ServerState(OnlyNode, SlotSet.None, run);

        // A proxy might have one line for each shard behind its address.
        var shards = nodes.Where(node => node == self || IsPrimaryAt(node, self[AddressIndex]));
        var slotFields = shards.SelectMany(node => node[FirstSlotIndex..]).ToList();
        return new ServerState(self[IdIndex], ParseStableSlots(slotFields), run);
    }

    private static bool IsPrimaryAt(string[] node, string address) => node[AddressIndex] == address && node[FlagsIndex] == "master";

    /// <summary>Returns the slots in fields such as <c>0-5460</c> and <c>7000</c>, except for those that are being migrated.</summary>
    private static SlotSet ParseStableSlots(List<string> slotFields)
    {
        // [7->-id] is a slot that is migrating from this node. [7-<-id] is a slot that is being imported, and isn't in the node's ranges yet.
        var migrationMarks = slotFields.Where(text => text.StartsWith('['));
        var migrating = SlotSet.Create(migrationMarks.Select(ParseMigratingSlot));

        var ranges = slotFields.Where(text => !text.StartsWith('['));
        var owned = SlotSet.Create(ranges.SelectMany(ParseRange));
        return owned.Except(migrating);
    }

    private static string[]? FindOnlyNodeWithSlots(List<string[]> nodes)
    {
        var nodesWithSlots = nodes.FindAll(node => node.Length > FirstSlotIndex);
        return nodesWithSlots.Count == 1 ? nodesWithSlots[0] : null;
    }

    private static int ParseMigratingSlot(string mark)
    {
        var withoutBracket = mark[1..];
        return ParseSlot(withoutBracket.Split('-')[0]);
    }

    private static IEnumerable<int> ParseRange(string range)
    {
        var ends = range.Split('-');
        var first = ParseSlot(ends[0]);
        var last = ParseSlot(ends[^1]);
        return Enumerable.Range(first, last - first + 1);
    }

    private static int ParseSlot(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);
}

/// <summary>Identifies a server process, so that a scan can detect that the server was restarted or replaced.</summary>
/// <param name="Source">
/// Specifies where the ID comes from. It's <see cref="RunIdSource"/> if the server reported the ID. Otherwise, it's a random string that identifies
/// the <see cref="KeyScan"/> instance that generated the ID.
/// </param>
/// <param name="Id">The server's <c>run_id</c> or, if the server doesn't report one, the number of connection changes that the scan has counted.</param>
internal readonly record struct ServerRun(string Source, string Id)
{
    public const string RunIdSource = "run";

    /// <summary>
    /// Determines whether both values might identify the same process. IDs from different sources can't be compared, so they're assumed to match.
    /// </summary>
    public bool MayBeSameAs(ServerRun other) => Source != other.Source || Id == other.Id;
}
