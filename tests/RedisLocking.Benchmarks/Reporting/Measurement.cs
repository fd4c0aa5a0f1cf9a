using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Reporting;

/// <summary>Represents the results of all participants in one case of a scenario. Ratios are relative to the first participant.</summary>
/// <param name="Scenario">The name of the scenario.</param>
/// <param name="Case">The name of the case.</param>
/// <param name="Unit">The unit of <see cref="Result.Value"/>.</param>
internal sealed record Measurement(string Scenario, string Case, string Unit)
{
    private readonly List<Result> _results = [];

    public IReadOnlyList<Result> Results => _results;

    /// <summary>Adds a participant's value for each round, and additional named values.</summary>
    public Measurement Add(string participant, IEnumerable<double> rounds, params (string Name, double Value)[] details)
    {
        _results.Add(new Result(participant, [.. rounds], details));
        return this;
    }

    /// <summary>Adds a participant's throughput for each round, and its allocations per operation.</summary>
    public Measurement Add(string participant, IReadOnlyList<LoadResult> rounds, params (string Name, double Value)[] details) =>
        Add(participant, rounds.Select(round => round.PerSecond), [("bytes", rounds.Median(round => round.BytesEach)), .. details]);

    /// <summary>Returns the first participant's value divided by another participant's value.</summary>
    public Ratio CompareTo(Result other)
    {
        var first = _results[0];
        var ratios = first.Rounds.Zip(other.Rounds, (mine, theirs) => mine / theirs).ToArray();
        return new Ratio(first.Value / other.Value, ratios.Min(), ratios.Max());
    }
}

/// <summary>Represents the values of one participant.</summary>
internal sealed record Result(string Participant, IReadOnlyList<double> Rounds, IReadOnlyList<(string Name, double Value)> Details)
{
    /// <summary>Gets the median across rounds.</summary>
    public double Value { get; } = Rounds.Median();
}

/// <summary>Represents a ratio of medians, with the lowest and highest ratios of individual rounds.</summary>
internal sealed record Ratio(double OfMedians, double Lowest, double Highest);
