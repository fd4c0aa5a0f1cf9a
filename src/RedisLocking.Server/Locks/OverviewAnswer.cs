namespace RedisLocking.Server.Locks;

/// <summary>The result of a search over all held locks.</summary>
/// <param name="Locks">The first locks in the requested order, with their current state.</param>
/// <param name="Groups">The groups, ordered by the number of waiters and then by the number of locks. At most <c>size</c>.</param>
/// <param name="Count">The number of locks that match.</param>
/// <param name="Waiters">The number of waiters for these locks.</param>
/// <param name="ReadAt">The time when all locks were last read, or null during the first read. Locks that applications acquired later might be missing.</param>
/// <param name="IsComplete">Whether all locks were counted and searched. It's false during the first read, and if there are more than 250,000 locks.</param>
internal sealed record OverviewAnswer(
    IReadOnlyList<LockAnswer> Locks, IReadOnlyList<GroupAnswer> Groups, int Count, int Waiters, DateTimeOffset? ReadAt, bool IsComplete)
{
    /// <summary>The number of groups, including those that aren't returned.</summary>
    public int GroupCount { get; init; }
}

/// <summary>The held locks whose names have the same prefix.</summary>
/// <param name="Prefix">The prefix, up to and including its <c>:</c> or <c>/</c>. A name without a separator forms a separate group.</param>
/// <param name="Count">The number of locks.</param>
/// <param name="Waiters">The number of waiters for these locks.</param>
internal sealed record GroupAnswer(string Prefix, int Count, int Waiters);
