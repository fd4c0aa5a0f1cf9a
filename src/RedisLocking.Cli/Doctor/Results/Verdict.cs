namespace RedisLocking.Cli.Doctor;

/// <summary>Represents the result of a check.</summary>
/// <param name="Status">The severity.</param>
/// <param name="Summary">The finding, in complete sentences.</param>
/// <param name="Advice">What to change, or how to investigate.</param>
internal sealed record Verdict(Status Status, string Summary, string? Advice = null)
{
    private const int MaxListedNodes = 3;

    public static Verdict Ok(string summary) => new(Status.Ok, summary);

    public static Verdict Skipped(string summary) => new(Status.Skipped, summary);

    public static Verdict Unknown(string summary, string advice) => new(Status.Unknown, summary, advice);

    public static Verdict Warning(string summary, string advice) => new(Status.Warning, summary, advice);

    public static Verdict Failed(string summary, string advice) => new(Status.Failed, summary, advice);

    /// <summary>Combines the verdicts of multiple nodes. If they differ, the result lists the problems with their nodes, worst first.</summary>
    public static Verdict Combine(IEnumerable<(string Address, Verdict Verdict)> nodes)
    {
        var groups = nodes
            .GroupBy(node => node.Verdict, node => node.Address)
            .OrderByDescending(group => group.Key.Status)
            .ToList();
        if (groups is [var only])
            return only.Key;

        var worstStatus = groups[0].Key.Status;
        var hasProblem = worstStatus > Status.Ok;
        var shown = hasProblem ? groups.FindAll(group => group.Key.Status > Status.Ok) : groups;
        var advice = shown
            .Select(group => group.Key.Advice)
            .OfType<string>()
            .Distinct(StringComparer.Ordinal)
            .ToList();
        var summary = string.Join(' ', shown.Select(group => $"On {FormatNodes([.. group])}: {group.Key.Summary}"));
        return new(worstStatus, summary, advice.Count == 0 ? null : string.Join(' ', advice));
    }

    /// <summary>Runs an asynchronous check on each node sequentially, and combines the verdicts.</summary>
    public static async Task<Verdict> CheckNodesAsync(IEnumerable<Node> nodes, Func<Node, Task<Verdict>> check)
    {
        var verdicts = new List<(string, Verdict)>();
        foreach (var node in nodes)
        {
            var verdict = await check(node);
            verdicts.Add((node.Address, verdict));
        }

        return Combine(verdicts);
    }

    public Check ToCheck(string id) => new(id, Status, Summary, Advice);

    private static string FormatNodes(IReadOnlyList<string> addresses)
    {
        var listed = string.Join(", ", addresses.Take(MaxListedNodes));
        var omittedCount = addresses.Count - MaxListedNodes;
        return omittedCount > 0 ? $"{listed} and {omittedCount} more" : listed;
    }
}
