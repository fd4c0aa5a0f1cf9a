namespace RedisLocking.Cli.Doctor;

/// <summary>Describes the setup, and checks that all its servers answer.</summary>
internal static class Members
{
    public static Verdict Check(Survey survey)
    {
        var primary = survey.Primaries[0];
        var program = primary.Version ?? "A server that does not tell its version";
        var setup = survey.Setup switch
        {
            Survey.Cluster => $"{program}, a Cluster with {Sentence.Count(survey.Nodes.Count(node => node.IsPrimary), "primary", "primaries")}.",
            Survey.Sentinel => $"{program} at {primary.Address}, the primary that the Sentinels name.",
            Survey.Sharded => $"{program} at {primary.Address}, one address for several shards. It may report the settings of only one.",
            _ => $"{program} at {primary.Address}.",
        };

        var silent = survey.Nodes.Where(node => !node.Answers).ToList();
        var withSilent = $"{setup} No answer from {string.Join(", ", silent.Select(node => node.Address))}.";
        const string Reach = "Check that these servers run, and that this machine can reach them and log in. The user needs +@connection on each of them.";
        return silent.Exists(node => node.IsPrimary) ? Verdict.Failed(withSilent, Reach)
            : survey.UnservedSlots > 0 ? Verdict.Failed($"{setup} No primary serves {Sentence.Count(survey.UnservedSlots, "hash slot", "hash slots")}.", "Run redis-cli --cluster check.")
            : survey.Setup != Survey.Cluster && AreSeveral(survey.Primaries)
                ? Verdict.Failed(
                    $"The connection string names several primaries: {string.Join(", ", survey.Primaries.Select(node => node.Address))}. Each of them can grant the same lock.",
                    "Name one primary and its replicas. For independent servers, the library has the option Quorum.")
            : silent.Count > 0 ? Verdict.Warning(withSilent, Reach)
            : Verdict.Ok(setup);
    }

    // Two addresses may lead to one server.
    private static bool AreSeveral(IEnumerable<Node> nodes) => nodes.DistinctBy(node => node.Info.GetValueOrDefault("run_id", node.Address), StringComparer.Ordinal).Skip(1).Any();
}
