namespace RedisLocking.EfCoreSuites.Results;

/// <summary>Collects the verdicts on the cases of one suite.</summary>
internal sealed class SuiteResult(string title)
{
    public string Title => title;

    public TimeSpan Duration { get; set; }

    /// <summary>Gets or sets the number of cases that behave as without the lock or the fence.</summary>
    public int EqualCount { get; set; }

    public List<(DifferenceKind Kind, string Description)> Accepted { get; } = [];

    /// <summary>Gets the cases that prove nothing, because they fail or vary even without the lock or the fence.</summary>
    public List<string> Unusable { get; } = [];

    public List<string> Failures { get; } = [];

    public int PassedCount => EqualCount + Accepted.Count;

    /// <summary>Records a difference, which is a failure unless it has an accepted kind.</summary>
    public void AddDifference(DifferenceKind? acceptedKind, string description)
    {
        if (acceptedKind is null)
            Failures.Add(description);
        else
            Accepted.Add((acceptedKind, description));
    }
}
