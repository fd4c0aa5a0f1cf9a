using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Copies regions of compiled code into the document blocks that refer to them.</summary>
internal static partial class SnippetWriter
{
    public static string Rewrite(string markdown, IReadOnlyList<SourceRegion> regions) => Block().Replace(markdown, block => RewriteBlock(block, regions));

    private static string RewriteBlock(Match block, IReadOnlyList<SourceRegion> regions)
    {
        var name = block.Groups["name"].Value;
        var source = regions.FirstOrDefault(region => region.Name == name);
        if (source is null)
            return block.Value;

        var indentation = block.Groups["indentation"].Value;
        var lines = source.Text.Split('\n').Select(line => line.Length == 0 ? "\n" : $"{indentation}{line}\n");
        return block.Groups["head"].Value + string.Concat(lines);
    }

    // Matches a snippet comment and the opening fence (together, the head), followed by the code. The closing fence isn't included.
    [GeneratedRegex(
        @"^(?<head> *<!-- snippet: (?<name>[a-z0-9-]+) -->\n(?<indentation> *)```.*\n)(?:(?! *```$).*\n)*",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Block();
}
