namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Formats a large table as a readable decision tree, omitting only the facts that don't affect the result.</summary>
internal static class DecisionTree
{
    /// <summary>Branches first on the fact that best predicts the result. Values with identical subtrees share a line.</summary>
    public static string Format(string[] names, IReadOnlyCollection<(string[] Facts, string Result)> rows)
    {
        if (rows.DistinctBy(row => row.Result).Count() == 1)
            return $" -> {rows.First().Result}";

        var column = FindBestPredictor(names.Length, rows);
        var rowsByValue = rows.GroupBy(row => row.Facts[column]);
        var valuesBySubtree = rowsByValue.GroupBy(group => Format(names, [.. group]), group => group.Key).ToList();

        // If all values have the same subtree, the column doesn't affect the result and is omitted.
        if (valuesBySubtree.Count == 1)
            return valuesBySubtree[0].Key;

        return string.Concat(valuesBySubtree.Select(values => $"\n{names[column]}: {string.Join(", ", values)}{Indent(values.Key)}"));
    }

    private static int FindBestPredictor(int columnCount, IReadOnlyCollection<(string[] Facts, string Result)> rows)
    {
        return Enumerable.Range(0, columnCount).Where(HasMultipleValues).MinBy(GetRemainingEntropy);

        bool HasMultipleValues(int column) => rows.DistinctBy(row => row.Facts[column]).Skip(1).Any();

        // Rounding keeps floating-point errors from deciding between equally good columns.
        double GetRemainingEntropy(int column) => Math.Round(rows.GroupBy(row => row.Facts[column], row => row.Result).Sum(GetEntropy), digits: 3);
    }

    private static string Indent(string lines) => lines.Replace("\n", "\n  ", StringComparison.Ordinal);

    private static double GetEntropy(IEnumerable<string> results)
    {
        var counts = results.CountBy(result => result).Select(count => (double)count.Value).ToList();
        return counts.Sum(count => count * Math.Log2(counts.Sum() / count));
    }
}
