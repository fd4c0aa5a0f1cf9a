using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Represents the headings and links of a document, excluding those in code.</summary>
internal sealed partial class MarkdownPage
{
    private MarkdownPage(string path, IReadOnlySet<string> anchors, IReadOnlyList<string> links)
    {
        Path = path;
        Anchors = anchors;
        Links = links;
    }

    public string Path { get; }

    /// <summary>Gets the anchors that can follow <c>#</c> in a link to this page.</summary>
    public IReadOnlySet<string> Anchors { get; }

    /// <summary>Gets the targets of the inline links and images, as written.</summary>
    public IReadOnlyList<string> Links { get; }

    public static MarkdownPage Read(string path) => Parse(path, RepositoryFiles.Read(path));

    public static MarkdownPage Parse(string path, string markdown)
    {
        var text = CodeBlock().Replace(markdown.ReplaceLineEndings("\n"), "");
        var anchors = new HashSet<string>(StringComparer.Ordinal);
        foreach (var heading in Heading().Matches(text).Select(match => ToAnchor(match.Groups["text"].Value)))
        {
            // GitHub makes the anchors of duplicate headings unique by appending "-1", "-2", and so on.
            var anchor = heading;
            for (var suffix = 1; !anchors.Add(anchor); suffix++)
                anchor = $"{heading}-{suffix}";
        }

        var prose = InlineCode().Replace(text, "");
        var links = Link().Matches(prose).Select(match => match.Groups["target"].Value);
        return new(path, anchors, [.. links]);
    }

    // Creates an anchor as GitHub does: letters, digits, hyphens, and underscores are preserved, and spaces become hyphens.
    private static string ToAnchor(string heading) =>
        string.Concat(LinkText().Replace(heading, "${text}").ToLowerInvariant()
            .Where(character => char.IsLetterOrDigit(character) || character is ' ' or '-' or '_')
            .Select(character => character == ' ' ? '-' : character));

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("^#{1,6} (?<text>.+?) *$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Heading();

    [GeneratedRegex("`[^`\n]+`")]
    private static partial Regex InlineCode();

    [GeneratedRegex(@"\]\((?<target>[^)\s]+)\)", RegexOptions.ExplicitCapture)]
    private static partial Regex Link();

    [GeneratedRegex(@"\[(?<text>[^\]]*)\]\([^)]*\)", RegexOptions.ExplicitCapture)]
    private static partial Regex LinkText();
}
