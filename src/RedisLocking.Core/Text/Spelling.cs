namespace RedisLocking.Core.Text;

/// <summary>Finds the name that the developer probably meant.</summary>
internal static class Spelling
{
    /// <summary>
    /// Returns the only name that differs just by case, or else the only name that differs by one or two letters, or null if there is no match or more than
    /// one. Short names must match more closely.
    /// </summary>
    public static string? FindClosest(string written, IReadOnlyCollection<string> names)
    {
        var caseInsensitiveMatches = names.Where(name => string.Equals(name, written, StringComparison.OrdinalIgnoreCase)).ToList();
        if (caseInsensitiveMatches.Count > 0)
            return caseInsensitiveMatches.Count == 1 ? caseInsensitiveMatches[0] : null;

        var similarNames = names.Where(name => IsSimilar(written, name)).ToList();
        return similarNames.Count == 1 ? similarNames[0] : null;
    }

    /// <summary>Determines whether two names differ by at most one letter, ignoring case.</summary>
    public static bool IsWithinOneEdit(string written, string name) => GetEditDistance(written, name) <= 1;

    private static bool IsSimilar(string written, string name)
    {
        // Fewer edits are allowed for a short name, because two letters would be most of it.
        var maxEdits = Math.Min(name.Length, written.Length) switch
        {
            < 2 => 0,
            < 4 => 1,
            _ => 2,
        };
        return GetEditDistance(written, name) <= maxEdits;
    }

    // Computes the Levenshtein distance row by row.
    // Before cell j is updated, it contains the distance from the previous row, and "diagonal" contains that row's cell j - 1.
    private static int GetEditDistance(string source, string target)
    {
        var row = Enumerable.Range(0, target.Length + 1).ToArray();
        for (var i = 1; i <= source.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= target.Length; j++)
            {
                var isSameLetter = char.ToUpperInvariant(source[i - 1]) == char.ToUpperInvariant(target[j - 1]);
                var substitution = diagonal + (isSameLetter ? 0 : 1);
                var insertionOrDeletion = Math.Min(row[j], row[j - 1]) + 1;
                diagonal = row[j];
                row[j] = Math.Min(insertionOrDeletion, substitution);
            }
        }

        return row[target.Length];
    }
}
