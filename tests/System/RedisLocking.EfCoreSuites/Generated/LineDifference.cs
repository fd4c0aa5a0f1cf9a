namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Compares the lines of the reference run with those of the locked run.</summary>
internal sealed class LineDifference(List<string> expected, List<string> actual)
{
    private const int MaxPrintedLines = 4;
    private const int MaxLineLength = 300;

    public bool IsEmpty => expected.SequenceEqual(actual);

    public IEnumerable<string> Missing => expected.Except(actual);

    public IEnumerable<string> Unexpected => actual.Except(expected);

    public IEnumerable<string> Describe(string subject)
    {
        if (IsEmpty)
            return [];

        var heading = $"{subject}: {expected.Count} lines expected and {actual.Count} found, {Missing.Count()} missing, {Unexpected.Count()} unexpected";
        return [heading, .. Quote("-", Missing), .. Quote("+", Unexpected)];
    }

    private static IEnumerable<string> Quote(string prefix, IEnumerable<string> lines) =>
        lines.Take(MaxPrintedLines).Select(line => $"  {prefix} {line[..Math.Min(line.Length, MaxLineLength)]}");
}
