namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Writes a table of many rows as a tree that a person can read. It leaves out only facts that do not change the result.</summary>
internal static class DecisionTree
{
    /// <summary>The fact that says most about the result is asked first. Values with equal branches share a line.</summary>
    public static string Write(string[] names, IReadOnlyCollection<(string[] Facts, string Result)> rows)
    {
        if (rows.DistinctBy(row => row.Result).Count() == 1)
            return $" -> {rows.First().Result}";

        var column = Enumerable.Range(0, names.Length)
            .Where(column => rows.DistinctBy(row => row.Facts[column]).Skip(1).Any())
            .MinBy(column => Math.Round(rows.GroupBy(row => row.Facts[column], row => row.Result).Sum(Entropy), digits: 3));
        var branches = rows.GroupBy(row => row.Facts[column]).GroupBy(value => Write(names, [.. value]), value => value.Key).ToList();
        return branches is [var only]
            ? only.Key
            : string.Concat(branches.Select(branch => $"\n{names[column]}: {string.Join(", ", branch)}{Indent(branch.Key)}"));
    }

    private static string Indent(string lines) => lines.Replace("\n", "\n  ", StringComparison.Ordinal);

    private static double Entropy(IEnumerable<string> results)
    {
        var counts = results.CountBy(result => result).Select(count => (double)count.Value).ToList();
        return counts.Sum(count => count * Math.Log2(counts.Sum() / count));
    }
}
