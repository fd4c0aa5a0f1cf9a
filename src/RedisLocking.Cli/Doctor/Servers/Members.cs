namespace RedisLocking.Cli.Doctor;

/// <summary>Describes the topology, and checks that all of its servers respond.</summary>
internal static class Members
{
    public static Verdict Check(Survey survey)
    {
        var primary = survey.Primaries[0];
        var program = primary.Version ?? "A server that does not report its version";
        var setup = survey.Setup switch
        {
            Survey.Cluster => $"{program}, a Cluster with {Sentence.Count(survey.Nodes.Count(node => node.IsPrimary), "primary", "primaries")}.",
            Survey.Sentinel => $"{program} at {primary.Address}, the primary that the Sentinels report.",
            Survey.Sharded => $"{program} at {primary.Address}, one address for multiple shards. It might report the settings of only one.",
            _ => $"{program} at {primary.Address}.",
        };

        var silent = survey.Nodes.Where(node => !node.Answers).ToList();
        var withSilent = $"{setup} No response from {string.Join(", ", silent.Select(node => node.Address))}.";
        const string Reach =
            "Check that these servers are running, and that this machine can reach them and log in. The user needs +@connection on each of them.";
        if (silent.Exists(node => node.IsPrimary))
            return Verdict.Failed(withSilent, Reach);
        if (survey.UnservedSlots > 0)
        {
            var slots = Sentence.Count(survey.UnservedSlots, "hash slot", "hash slots");
            return Verdict.Failed($"{setup} No primary serves {slots}.", "Run redis-cli --cluster check.");
        }

        if (survey.Setup != Survey.Cluster && AreSeveral(survey.Primaries))
        {
            var addresses = string.Join(", ", survey.Primaries.Select(node => node.Address));
            return Verdict.Failed(
                $"The connection string specifies multiple primaries: {addresses}. Each of them can grant the same lock.",
                "Specify one primary and its replicas. For independent servers, use the library's Quorum option.");
        }

        return silent.Count > 0 ? Verdict.Warning(withSilent, Reach) : Verdict.Ok(setup);
    }

    // Compare the run IDs, because two addresses can refer to the same server.
    private static bool AreSeveral(IEnumerable<Node> nodes) =>
        nodes.DistinctBy(node => node.Info.GetValueOrDefault("run_id", node.Address), StringComparer.Ordinal).Skip(1).Any();
}
