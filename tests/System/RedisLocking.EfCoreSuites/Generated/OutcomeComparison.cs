using RedisLocking.EfCoreSuites.Results;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Compares a run of a generated case with its reference run.</summary>
internal sealed class OutcomeComparison(GeneratedCase generatedCase, Outcome expected, Outcome actual)
{
    public GeneratedCase Case => generatedCase;

    public Outcome Expected => expected;

    public Outcome Actual => actual;

    public LineDifference Objects { get; } = new(expected.Objects, actual.Objects);

    public LineDifference Tracker { get; } = new(expected.Tracker, actual.Tracker);

    public LineDifference Tables { get; } = new(expected.Tables, actual.Tables);

    /// <summary>Gets whether both runs have succeeded, or both have thrown the same type of exception in the same phase.</summary>
    public bool HasSameEnd => expected.Phase == actual.Phase && expected.Failure?.GetType() == actual.Failure?.GetType();

    public bool IsEqual => HasSameEnd && Objects.IsEmpty && Tracker.IsEmpty && Tables.IsEmpty;

    public string Describe(bool isVerbose)
    {
        List<string> lines = [$"{generatedCase}", .. actual.Steps];
        if (!HasSameEnd || actual.Failure is not null)
        {
            lines.Add($"Expected: {DescribeEnd(expected, isVerbose: false)}");
            lines.Add($"Actual: {DescribeEnd(actual, isVerbose)}");
        }

        if (actual.Phase > Phase.Query)
            lines.AddRange([.. Objects.Describe("Objects"), .. Tracker.Describe("Tracker")]);
        if (HasSameEnd)
            lines.AddRange(Tables.Describe("Tables"));
        return string.Join('\n', lines);
    }

    private static string DescribeEnd(Outcome outcome, bool isVerbose) =>
        outcome.Failure is { } failure ? $"phase {outcome.Phase} throws {ExceptionText.Describe(failure, isVerbose)}" : "the save succeeds";
}
