namespace RedisLocking.Repository.Tests.Docs;

internal static class LinkRules
{
    /// <summary>Returns a message for each broken link. External links aren't checked.</summary>
    public static IReadOnlyList<string> FindViolations(IReadOnlyList<MarkdownPage> pages, Func<string, bool> exists)
    {
        var byPath = pages.ToDictionary(page => page.Path, StringComparer.Ordinal);
        return [.. pages.SelectMany(page => page.Links.Select(link => Check(page, link, byPath, exists)).OfType<string>())];
    }

    private static string? Check(MarkdownPage page, string link, Dictionary<string, MarkdownPage> pages, Func<string, bool> exists)
    {
        if (link.Contains("://", StringComparison.Ordinal))
            return null;
        var (file, anchor) = link.Split('#') switch { [var only] => (only, null), [var first, var second, ..] => (first, second), _ => ("", null) };
        var target = file.Length == 0 ? page.Path : Resolve(page.Path, file);
        if (!exists(target))
            return $"{page.Path}: {link} leads to {target}, which does not exist";
        if (anchor is null)
            return null;
        if (!pages.TryGetValue(target, out var linked))
            return $"{page.Path}: {link} names a heading of a file that is no document";
        return linked.Anchors.Contains(anchor) ? null : $"{page.Path}: {target} has no heading for {link}";
    }

    /// <summary>Converts a path that is relative to a page to a path that is relative to the repository root.</summary>
    public static string Resolve(string from, string relative)
    {
        var parts = new Stack<string>(from.Split('/')[..^1]);
        foreach (var part in relative.Split('/').Where(part => part is not ("." or "")))
        {
            if (part != "..")
                parts.Push(part);
            else if (!parts.TryPop(out _))
                return relative; // The path is outside the repository.
        }

        return string.Join('/', parts.Reverse());
    }
}
