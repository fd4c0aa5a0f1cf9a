namespace RedisLocking.Cli.Tests.Docs;

/// <summary>Reads parts of a Markdown document.</summary>
internal static class Document
{
    /// <summary>Returns a level 2 section, up to the next level 2 heading.</summary>
    public static string GetSection(string document, string heading)
    {
        var start = document.IndexOf($"\n## {heading}\n", StringComparison.Ordinal);
        start.ShouldBeGreaterThan(0, $"there is no section '{heading}'");
        var end = document.IndexOf("\n## ", start + 1, StringComparison.Ordinal);
        return end < 0 ? document[start..] : document[start..end];
    }

    public static IEnumerable<string> GetHeadings(string document) =>
        document.Split('\n').Where(line => line.StartsWith("## ", StringComparison.Ordinal)).Select(line => line[3..]);

    /// <summary>Returns the code blocks in a language.</summary>
    public static IEnumerable<string> GetCodeBlocks(string document, string language) =>
        document.Split($"```{language}\n").Skip(1).Select(rest => rest[..rest.IndexOf("```", StringComparison.Ordinal)]);
}
