using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Represents the header and rows of a Markdown table.</summary>
internal sealed partial record MarkdownTable(string Path, IReadOnlyList<string> Header, IReadOnlyList<IReadOnlyList<string>> Rows)
{
    public static IReadOnlyList<MarkdownTable> FindIn(string path)
    {
        var tables = new List<MarkdownTable>();
        var lines = RepositoryFiles.Read(path).ReplaceLineEndings("\n").Split('\n');
        for (var line = 1; line < lines.Length; line++)
        {
            if (!Separator().IsMatch(lines[line]))
                continue;
            var rows = lines.Skip(line + 1).TakeWhile(row => row.StartsWith('|')).Select(SplitCells).ToList();
            tables.Add(new(path, SplitCells(lines[line - 1]), rows));
        }

        return tables;
    }

    /// <summary>Returns the only table on the page whose first header cell has the specified text.</summary>
    public static MarkdownTable Find(string path, string header) =>
        FindIn(path).Where(table => table.Header[0] == header).ShouldHaveSingleItem($"{path} must have exactly one table that starts with '{header}'.");

    /// <summary>Returns the code spans in a cell.</summary>
    public static IReadOnlyList<string> GetCodeSpans(string cell) => [.. Code().Matches(cell).Select(match => match.Groups["code"].Value)];

    private static IReadOnlyList<string> SplitCells(string row) => [.. row.Trim().Trim('|').Split('|').Select(cell => cell.Trim())];

    [GeneratedRegex(@"^\|(---\|)+$")]
    private static partial Regex Separator();

    [GeneratedRegex("`(?<code>[^`]+)`", RegexOptions.ExplicitCapture)]
    private static partial Regex Code();
}
