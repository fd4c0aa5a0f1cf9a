namespace RedisLocking.Repository.Tests.Docs;

internal static class SnippetRules
{
    /// <summary>Returns a message for each difference between the documents and the compiled snippets.</summary>
    public static IReadOnlyList<string> FindViolations(IReadOnlyList<DocumentCode> documents, IReadOnlyList<SourceRegion> regions)
    {
        var byName = regions.ToLookup(region => region.Name);
        var invalidBlocks = documents.Select(code => FindViolation(code, byName)).OfType<string>();
        var unusedRegions = regions
            .ExceptBy(documents.Select(code => code.Region), region => region.Name)
            .Select(region => $"{region.Location}: no document shows the region {region.Name}");
        var duplicateNames = byName
            .Where(group => group.Count() > 1)
            .Select(group => $"{string.Join(" and ", group.Select(region => region.Location))} are both named {group.Key}");
        return [.. invalidBlocks, .. unusedRegions, .. duplicateNames];
    }

    private static string? FindViolation(DocumentCode code, ILookup<string, SourceRegion> regions)
    {
        if (code.Region is null && ProgramText.IsProgram(code.Text))
            return null;
        if (code.Region is null)
            return $"{code.Location}: this C# block isn't compiled. Specify its region on the line above it: <!-- snippet: name -->";
        if (!regions.Contains(code.Region))
            return $"{code.Location}: there is no region {code.Region}";
        var region = regions[code.Region].First();
        return code.Text == region.Text ? null : $"{code.Location}: differs from {region.Location}, which reads\n{region.Text}";
    }
}
