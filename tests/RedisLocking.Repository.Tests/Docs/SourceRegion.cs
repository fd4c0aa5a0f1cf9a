using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Represents a <c>#region</c> in compiled code.</summary>
internal sealed partial record SourceRegion(string Location, string Name, string Text)
{
    public static IReadOnlyList<SourceRegion> Find(string path, string source)
    {
        var regions = new List<SourceRegion>();
        var lines = source.ReplaceLineEndings("\n").Split('\n');
        for (var openIndex = 0; openIndex < lines.Length; openIndex++)
        {
            if (Start().Match(lines[openIndex]) is not { Success: true } start)
                continue;
            var closeIndex = Array.FindIndex(lines, openIndex + 1, line => line.Trim() == "#endregion");
            if (closeIndex < 0)
                throw new FormatException($"{path}:{openIndex + 1}: the region is not closed.");
            regions.Add(new($"{path}:{openIndex + 1}", start.Groups["name"].Value, CodeText.Outdent(lines[(openIndex + 1)..closeIndex])));
            openIndex = closeIndex;
        }
        return regions;
    }

    [GeneratedRegex("^ *#region (?<name>.+?) *$", RegexOptions.ExplicitCapture)]
    private static partial Regex Start();
}
