namespace RedisLocking.Repository.Tests.Docs;

internal static class CodeText
{
    /// <summary>Removes the common indentation and trailing whitespace from the lines.</summary>
    public static string Outdent(IEnumerable<string> lines)
    {
        var trimmed = lines.Select(line => line.TrimEnd()).ToList();
        var indentation = trimmed.Where(line => line.Length > 0)
            .Select(line => line.Length - line.TrimStart().Length)
            .DefaultIfEmpty()
            .Min();
        return string.Join('\n', trimmed.Select(line => line.Length > 0 ? line[indentation..] : line));
    }
}
