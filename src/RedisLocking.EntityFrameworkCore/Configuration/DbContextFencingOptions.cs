using System.Runtime.CompilerServices;

namespace RedisLocking;

/// <summary>The options of <c>AddFencing</c>, for one type of context.</summary>
public sealed class DbContextFencingOptions
{
    /// <summary>
    /// The database ends a guarded transaction that sends nothing for this long, so that a paused holder does not block the next one. A
    /// handler that waits longer for something else fails. SQLite and SQL Server have no such limit.
    /// </summary>
    /// <value>100 ms to 24 h, or <see cref="Timeout.InfiniteTimeSpan"/> for none. Default: null, which is the lease's TTL, and at least 1 s.</value>
    public TimeSpan? IdleLimit { get; set => field = Checked(value, nameof(IdleLimit)); }

    /// <summary>
    /// Whether the context's database becomes the <see cref="IAnswerStore"/>, unless the application registers its own. A fenced endpoint
    /// that is <c>[Idempotent]</c> needs this. Default: true.
    /// </summary>
    public bool StoreAnswers { get; set; } = true;

    /// <summary>Whether a hosted service deletes expired answers and old fence rows, as <see cref="FencingCleanupOptions"/> says. Default: false.</summary>
    public bool RemoveOldRows { get; set; }

    internal static TimeSpan? Checked(TimeSpan? limit, [CallerArgumentExpression(nameof(limit))] string? name = null) =>
        limit is null || limit == Timeout.InfiniteTimeSpan || (limit >= LeaseOptions.MinTtl && limit <= LeaseOptions.MaxTtl)
            ? limit
            : throw new ArgumentOutOfRangeException(name, limit, "An idle limit is 100 ms to 24 h, or Timeout.InfiniteTimeSpan for none.");
}
