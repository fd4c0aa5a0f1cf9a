using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Copies regions of compiled code into the document blocks that refer to them.</summary>
internal static partial class SnippetWriter
{
    public static string Rewrite(string markdown, IReadOnlyList<SourceRegion> regions) => Block().Replace(markdown, block =>
    {
        if (regions.FirstOrDefault(region => region.Name == block.Groups["name"].Value) is not { } source)
            return block.Value;
        var indentation = block.Groups["indentation"].Value;
        return block.Groups["head"].Value + string.Concat(source.Text.Split('\n').Select(line => line.Length == 0 ? "\n" : $"{indentation}{line}\n"));
    });

    [GeneratedRegex(
        @"^(?<head> *<!-- snippet: (?<name>[a-z0-9-]+) -->\n(?<indentation> *)```.*\n)(?:(?! *```$).*\n)*",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Block();
}
