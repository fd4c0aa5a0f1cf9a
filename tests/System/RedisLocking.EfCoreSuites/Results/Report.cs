namespace RedisLocking.EfCoreSuites.Results;

/// <summary>Prints the results. tests/Support/parts/efcore.sh reads the failures and the last line.</summary>
internal sealed class Report(bool isVerbose)
{
    private readonly List<SuiteResult> _results = [];

    public bool HasPassed => PassedCount > 0 && FailedCount == 0;

    private int PassedCount => _results.Sum(result => result.PassedCount);

    private int FailedCount => _results.Sum(result => result.Failures.Count);

    public void Add(SuiteResult result)
    {
        lock (_results)
        {
            _results.Add(result);
            Print(result);
        }
    }

    public void PrintSummary()
    {
        Console.WriteLine();
        Console.WriteLine("Accepted differences:");
        var kinds = _results.SelectMany(result => result.Accepted).CountBy(accepted => accepted.Kind);
        foreach (var (kind, count) in kinds.OrderBy(pair => pair.Key.Name, StringComparer.Ordinal))
            Console.WriteLine($"{count,6}  {kind.Name}. {kind.Reason}");

        var equalCount = _results.Sum(result => result.EqualCount);
        var unusableCount = _results.Sum(result => result.Unusable.Count);
        Console.WriteLine();
        Console.WriteLine($"Equal cases: {equalCount}. Unusable cases, which fail or vary even without a lock: {unusableCount}.");
        Console.WriteLine($"Cases: {PassedCount} passed, {FailedCount} failed");
    }

    private static void PrintCase(string verdict, SuiteResult result, string description) =>
        Console.WriteLine($"{verdict}  {result.Title}: {description}".ReplaceLineEndings($"{Environment.NewLine}    "));

    private void Print(SuiteResult result)
    {
        var counts = $"{result.EqualCount} equal, {result.Accepted.Count} accepted, {result.Unusable.Count} unusable, {result.Failures.Count} failed";
        Console.WriteLine($"{result.Title}: {counts} in {result.Duration.TotalSeconds:F0} s");
        foreach (var description in result.Failures)
            PrintCase("FAILED", result, description);

        if (!isVerbose)
            return;

        foreach (var (kind, description) in result.Accepted)
            PrintCase($"accepted ({kind.Name})", result, description);
        foreach (var description in result.Unusable)
            PrintCase("unusable", result, description);
    }
}
