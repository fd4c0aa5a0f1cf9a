using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>Maintains the generated part of a Markdown page, which is enclosed in two marker comments.</summary>
public static class GeneratedPage
{
    private const string StartMarker = "<!-- Generated from the code. See docs/contributing/development.md#documentation. -->\n";
    private const string EndMarker = "<!-- End of the generated part. -->\n";

    /// <summary>Asserts that the generated part consists of the specified blocks. If <c>UPDATE_DOCS</c> is 1, rewrites that part instead.</summary>
    /// <param name="page">The path of the page, relative to the repository root.</param>
    /// <param name="blocks">The headings, paragraphs, and tables.</param>
    public static void AssertIsCurrent(string page, IEnumerable<string> blocks)
    {
        var actual = RepositoryRoot.Read(page);
        var parts = actual.Split([StartMarker, EndMarker], StringSplitOptions.None);
        Assert.True(parts.Length == 3, $"{page} must contain each of these lines once:\n{StartMarker}{EndMarker}");

        var expected = $"{parts[0]}{StartMarker}\n{string.Join("\n\n", blocks)}\n\n{EndMarker}{parts[2]}";
        if (Environment.GetEnvironmentVariable("UPDATE_DOCS") == "1")
            File.WriteAllText(Path.Combine(RepositoryRoot.Path, page), expected);
        else
            Assert.True(actual == expected, $"{page} is out of date. To regenerate it, run this test with UPDATE_DOCS=1.");
    }

    /// <summary>Formats a Markdown table.</summary>
    public static string Table(string[] header, IEnumerable<string[]> rows)
    {
        var separator = string.Concat(header.Select(_ => "|---")) + "|";
        return string.Join('\n', [FormatRow(header), separator, .. rows.Select(FormatRow)]);
    }

    private static string FormatRow(string[] cells) => $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", @"\|", StringComparison.Ordinal)))} |";
}
