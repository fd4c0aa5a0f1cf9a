namespace RedisLocking.Server.Overview;

/// <summary>Selects the locks that match a search and that the caller is allowed to see.</summary>
/// <param name="Search">A case-insensitive substring of the name, an owner label or a machine. An empty string matches all locks.</param>
/// <param name="Prefix">The prefix of the names.</param>
/// <param name="AllowedPrefixes">The prefixes of the caller's API key. An empty list allows all names.</param>
internal sealed record LockFilter(string Search, string Prefix, IReadOnlyList<string> AllowedPrefixes)
{
    public bool Includes(IndexedLock entry) => entry.Name.StartsWith(Prefix, StringComparison.Ordinal) && MatchesSearch(entry) && IsAllowed(entry);

    private bool MatchesSearch(IndexedLock entry) =>
        Search.Length == 0
        || entry.Name.Contains(Search, StringComparison.OrdinalIgnoreCase)
        || entry.HolderText.Contains(Search, StringComparison.OrdinalIgnoreCase);

    private bool IsAllowed(IndexedLock entry) =>
        AllowedPrefixes.Count == 0 || AllowedPrefixes.Any(prefix => entry.Name.StartsWith(prefix, StringComparison.Ordinal));
}
