namespace RedisLocking.Cli.Doctor;

/// <summary>Describes the topology, and checks that all of its servers respond.</summary>
internal static class TopologyCheck
{
    public static Verdict Check(Topology topology)
    {
        var primary = topology.Primaries[0];
        var product = primary.Version ?? "A server that does not report its version";
        var setup = topology.Setup switch
        {
            Topology.Cluster => $"{product}, a Cluster with {Sentence.FormatCount(topology.Nodes.Count(node => node.IsPrimary), "primary", "primaries")}.",
            Topology.Sentinel => $"{product} at {primary.Address}, the primary that the Sentinels report.",
            Topology.Sharded => $"{product} at {primary.Address}, one address for multiple shards. It might report the settings of only one.",
            _ => $"{product} at {primary.Address}.",
        };

        var unresponsive = topology.Nodes.Where(node => !node.IsResponding).ToList();
        var unresponsiveSummary = $"{setup} No response from {string.Join(", ", unresponsive.Select(node => node.Address))}.";
        var connectivityAdvice =
            "Check that these servers are running, and that this machine can reach them and log in. The user needs +@connection on each of them.";
        if (topology.Setup == Topology.Cluster)
            connectivityAdvice += $" {Topology.AnnouncedAddressAdvice}";
        if (unresponsive.Exists(node => node.IsPrimary))
            return Verdict.Failed(unresponsiveSummary, connectivityAdvice);
        if (topology.UnservedSlots > 0)
        {
            var slots = Sentence.FormatCount(topology.UnservedSlots, "hash slot", "hash slots");
            return Verdict.Failed($"{setup} No primary serves {slots}.", "Run redis-cli --cluster check.");
        }

        if (topology.Setup != Topology.Cluster && AreMultipleServers(topology.Primaries))
        {
            var addresses = string.Join(", ", topology.Primaries.Select(node => node.Address));
            return Verdict.Failed(
                $"The connection string specifies multiple primaries: {addresses}. Each of them can grant the same lock.",
                "Specify one primary and its replicas. For independent servers, use the library's Quorum option.");
        }

        return unresponsive.Count > 0 ? Verdict.Warning(unresponsiveSummary, connectivityAdvice) : Verdict.Ok(setup);
    }

    // Compare the run IDs, because two addresses can refer to the same server.
    private static bool AreMultipleServers(IEnumerable<Node> nodes) =>
        nodes.DistinctBy(node => node.Info.GetValueOrDefault("run_id", node.Address), StringComparer.Ordinal).Skip(1).Any();
}
