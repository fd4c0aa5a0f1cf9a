namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Formats a large table as a readable decision tree, omitting only the facts that don't affect the result.</summary>
internal static class DecisionTree
{
    /// <summary>Branches first on the fact that best predicts the result. Values with identical subtrees share a line.</summary>
    public static string Write(string[] names, IReadOnlyCollection<(string[] Facts, string Result)> rows)
    {
        if (rows.DistinctBy(row => row.Result).Count() == 1)
            return $" -> {rows.First().Result}";

        var column = Enumerable.Range(0, names.Length)
            .Where(column => rows.DistinctBy(row => row.Facts[column]).Skip(1).Any())
            .MinBy(column => Math.Round(rows.GroupBy(row => row.Facts[column], row => row.Result).Sum(GetEntropy), digits: 3));
        var branches = rows.GroupBy(row => row.Facts[column]).GroupBy(value => Write(names, [.. value]), value => value.Key).ToList();
        return branches is [var onlyBranch]
            ? onlyBranch.Key
            : string.Concat(branches.Select(branch => $"\n{names[column]}: {string.Join(", ", branch)}{Indent(branch.Key)}"));
    }

    private static string Indent(string lines) => lines.Replace("\n", "\n  ", StringComparison.Ordinal);

    private static double GetEntropy(IEnumerable<string> results)
    {
        var counts = results.CountBy(result => result).Select(count => (double)count.Value).ToList();
        return counts.Sum(count => count * Math.Log2(counts.Sum() / count));
    }
}
