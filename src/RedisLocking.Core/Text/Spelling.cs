namespace RedisLocking.Core.Text;

/// <summary>Finds the name that the developer probably meant.</summary>
internal static class Spelling
{
    /// <summary>
    /// Returns the only name that differs just by case, or else the only name that differs by one or two letters, or null if there is no
    /// match or more than one.
    /// </summary>
    public static string? FindClosest(string written, IReadOnlyCollection<string> names)
    {
        var sameButCase = names.Where(name => string.Equals(name, written, StringComparison.OrdinalIgnoreCase)).ToList();
        if (sameButCase.Count > 0)
            return sameButCase.Count == 1 ? sameButCase[0] : null;

        var near = names.Where(name => GetEditDistance(written, name) <= MaxEdits(Math.Min(name.Length, written.Length))).ToList();
        return near.Count == 1 ? near[0] : null;
    }

    /// <summary>Determines whether two names differ by at most one letter, ignoring case.</summary>
    public static bool IsWithinOneEdit(string written, string name) => GetEditDistance(written, name) <= 1;

    // Fewer edits are allowed for a short name, because two letters would be most of it.
    private static int MaxEdits(int length) => length switch { < 2 => 0, < 4 => 1, _ => 2 };

    // Computes the Levenshtein distance row by row.
    private static int GetEditDistance(string source, string target)
    {
        var row = Enumerable.Range(0, target.Length + 1).ToArray();
        for (var i = 1; i <= source.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= target.Length; j++)
            {
                var same = char.ToUpperInvariant(source[i - 1]) == char.ToUpperInvariant(target[j - 1]);
                var substitution = diagonal + (same ? 0 : 1);
                var insertionOrDeletion = Math.Min(row[j], row[j - 1]) + 1;
                diagonal = row[j];
                row[j] = Math.Min(insertionOrDeletion, substitution);
            }
        }

        return row[target.Length];
    }
}
