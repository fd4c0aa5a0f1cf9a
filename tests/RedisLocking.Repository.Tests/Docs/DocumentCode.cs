using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Represents a C# block in a document, and the region that the preceding snippet comment refers to, if any.</summary>
internal sealed partial record DocumentCode(string Location, string? Region, string Text)
{
    public static IReadOnlyList<DocumentCode> Find(string path, string markdown)
    {
        var blocks = new List<DocumentCode>();
        var lines = markdown.ReplaceLineEndings("\n").Split('\n');
        for (var openIndex = 0; openIndex < lines.Length; openIndex++)
        {
            if (!Fence().IsMatch(lines[openIndex]))
                continue;
            var closeIndex = Array.FindIndex(lines, openIndex + 1, line => line.Trim() == "```");
            if (closeIndex < 0)
                throw new FormatException($"{path}:{openIndex + 1}: the code block is not closed.");
            if (CSharpFence().IsMatch(lines[openIndex]))
                blocks.Add(new($"{path}:{openIndex + 1}", GetSnippetName(lines, openIndex), CodeText.Outdent(lines[(openIndex + 1)..closeIndex])));
            openIndex = closeIndex;
        }
        return blocks;
    }

    // The line above the opening fence can specify the region, as in "<!-- snippet: quick-start -->".
    private static string? GetSnippetName(string[] lines, int openIndex)
    {
        if (openIndex == 0)
            return null;

        var match = SnippetComment().Match(lines[openIndex - 1]);
        return match.Success ? match.Groups["name"].Value : null;
    }

    [GeneratedRegex("^ *```")]
    private static partial Regex Fence();

    [GeneratedRegex("^ *``` *(csharp|cs|c#)", RegexOptions.IgnoreCase)]
    private static partial Regex CSharpFence();

    [GeneratedRegex("^ *<!-- snippet: (?<name>[a-z0-9-]+) -->$", RegexOptions.ExplicitCapture)]
    private static partial Regex SnippetComment();
}
