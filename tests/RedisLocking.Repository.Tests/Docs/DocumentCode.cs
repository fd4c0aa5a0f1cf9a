using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Represents a C# block in a document, and the region that the preceding snippet comment refers to, if any.</summary>
internal sealed partial record DocumentCode(string Location, string? Region, string Text)
{
    public static IReadOnlyList<DocumentCode> Find(string path, string markdown)
    {
        var found = new List<DocumentCode>();
        var lines = markdown.ReplaceLineEndings("\n").Split('\n');
        for (var open = 0; open < lines.Length; open++)
        {
            if (!Fence().IsMatch(lines[open]))
                continue;
            var close = Array.FindIndex(lines, open + 1, line => line.Trim() == "```");
            if (close < 0)
                throw new FormatException($"{path}:{open + 1}: the code block is not closed.");
            if (CSharpFence().IsMatch(lines[open]))
                found.Add(new($"{path}:{open + 1}", GetSnippetName(lines, open), CodeText.Outdent(lines[(open + 1)..close])));
            open = close;
        }
        return found;
    }

    // The line above the opening fence can specify the region, as in "<!-- snippet: quick-start -->".
    private static string? GetSnippetName(string[] lines, int open)
    {
        if (open == 0)
            return null;

        var match = SnippetComment().Match(lines[open - 1]);
        return match.Success ? match.Groups["name"].Value : null;
    }

    [GeneratedRegex("^ *```")]
    private static partial Regex Fence();

    [GeneratedRegex("^ *``` *(csharp|cs|c#)", RegexOptions.IgnoreCase)]
    private static partial Regex CSharpFence();

    [GeneratedRegex("^ *<!-- snippet: (?<name>[a-z0-9-]+) -->$", RegexOptions.ExplicitCapture)]
    private static partial Regex SnippetComment();
}
