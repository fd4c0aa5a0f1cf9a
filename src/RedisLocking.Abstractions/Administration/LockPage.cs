namespace RedisLocking;

/// <summary>Represents a page of locks.</summary>
/// <param name="Locks">The locks, in no particular order. The list may be empty although more pages follow.</param>
/// <param name="Next">The cursor of the next page, or null if this is the last page.</param>
public sealed record LockPage(IReadOnlyList<LockInfo> Locks, string? Next);
