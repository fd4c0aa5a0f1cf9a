namespace RedisLocking.Repository.Tests.Docs;

internal static class LinkRules
{
    /// <summary>Returns a message for each broken link. External links aren't checked.</summary>
    public static IReadOnlyList<string> FindViolations(IReadOnlyList<MarkdownPage> pages, Func<string, bool> exists)
    {
        var byPath = pages.ToDictionary(page => page.Path, StringComparer.Ordinal);
        var violations =
            from page in pages
            from link in page.Links
            select FindViolation(page, link, byPath, exists);
        return [.. violations.OfType<string>()];
    }

    private static string? FindViolation(MarkdownPage page, string link, Dictionary<string, MarkdownPage> pages, Func<string, bool> exists)
    {
        if (link.Contains("://", StringComparison.Ordinal))
            return null;

        // A link has the form "page.md", "page.md#heading", or "#heading".
        var parts = link.Split('#');
        var file = parts[0];
        var anchor = parts.ElementAtOrDefault(1);
        var target = file.Length == 0 ? page.Path : Resolve(page.Path, file);
        if (!exists(target))
            return $"{page.Path}: {link} leads to {target}, which does not exist";
        if (anchor is null)
            return null;
        if (!pages.TryGetValue(target, out var linked))
            return $"{page.Path}: {link} refers to a heading, but its target isn't one of the checked pages";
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
