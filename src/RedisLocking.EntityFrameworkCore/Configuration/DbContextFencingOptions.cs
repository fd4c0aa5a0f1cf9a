using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Configuration;

namespace RedisLocking;

/// <summary>The options of <c>AddFence</c> and <c>AddFencing</c>, for one type of context.</summary>
public sealed class DbContextFencingOptions
{
    /// <summary>
    /// Whether every <c>[Locked]</c> endpoint and message is fenced in the application's own transactions, with no further attribute. A write of
    /// the context under such a lock is committed only if no later holder has used the database. Default: true with <c>AddFence</c>,
    /// and false with <c>AddFencing</c>.
    /// </summary>
    /// <remarks>A refused write throws <see cref="LockLostException"/>. The lock stays held until the work of its request is committed.</remarks>
    public bool GuardOwnTransactions { get; set; }

    /// <summary>
    /// Whether the fencing token is recorded as soon as a request acquires its lock, instead of before the context's first command. This also
    /// protects reads through other contexts and connections to the primary database. Requires <see cref="GuardOwnTransactions"/>. Default: false.
    /// </summary>
    /// <remarks>
    /// Every locked request then writes to the database through the context of its scope, even if its handler doesn't use the database. The
    /// tenant of the context must be known before the lock is acquired.
    /// </remarks>
    public bool RecordTokenOnAcquire { get; set; }

    /// <summary>
    /// The database ends a guarded transaction that sends nothing for this long, so that a paused holder does not block the next one. A
    /// handler that waits longer for something else fails. SQLite and SQL Server have no such limit.
    /// </summary>
    /// <remarks>With <see cref="GuardOwnTransactions"/>, the default applies only from the check before a commit on, so it fails no healthy handler.</remarks>
    /// <value>100 ms to 24 h, or <see cref="Timeout.InfiniteTimeSpan"/> for none. Default: null, which is the lease's TTL, and at least 1 s.</value>
    public TimeSpan? IdleLimit { get; set => field = Checked(value, nameof(IdleLimit)); }

    /// <summary>
    /// Whether the context's database becomes the <see cref="IAnswerStore"/>, unless the application registers its own. A fenced endpoint
    /// that is <c>[Idempotent]</c> needs this. Default: false with <c>AddFence</c>, and true with <c>AddFencing</c>.
    /// </summary>
    public bool StoreAnswers { get; set; } = true;

    /// <summary>
    /// Whether a hosted service deletes expired answers and old fence rows, as <see cref="FencingCleanupOptions"/> says. Default: true with
    /// <c>AddFence</c>, and false with <c>AddFencing</c>.
    /// </summary>
    public bool RemoveOldRows { get; set; }

    /// <summary>Whether the options come from <c>AddFence</c>, which also adds the tables to the model.</summary>
    internal bool IsRecommended { get; init; }

    /// <summary>Determines whether the application might guard a transaction. Null if its setup already implies that.</summary>
    internal GuardUsage? GuardUsage { get; set; }

    internal IReadOnlyCollection<Type> SuppressedContexts { get; private set; } = [];

    /// <summary>Turns off the startup warnings about a context type. Call this if they don't apply to any code that runs under a lock.</summary>
    /// <typeparam name="TContext">The context that the warning refers to. It can be the fenced context or another one.</typeparam>
    /// <returns>The same options.</returns>
    public DbContextFencingOptions SuppressStartupWarnings<TContext>()
        where TContext : DbContext
    {
        SuppressedContexts = [.. SuppressedContexts, typeof(TContext)];
        return this;
    }

    /// <summary>The idle limit of a transaction under a lease. Null for none.</summary>
    internal static TimeSpan? LimitFor(ILockLease lease, TimeSpan? option)
    {
        if (option is not null)
            return option == Timeout.InfiniteTimeSpan ? null : option;

        // A limit below a second would end the transactions of a process that is merely busy.
        return lease.Ttl is { } ttl ? TimeSpan.FromTicks(Math.Clamp(ttl.Ticks, TimeSpan.TicksPerSecond, LeaseOptions.MaxTtl.Ticks)) : LeaseOptions.DefaultTtl;
    }

    internal static TimeSpan? Checked(TimeSpan? limit, [CallerArgumentExpression(nameof(limit))] string? name = null) =>
        limit is null || limit == Timeout.InfiniteTimeSpan || (limit >= LeaseOptions.MinTtl && limit <= LeaseOptions.MaxTtl)
            ? limit
            : throw new ArgumentOutOfRangeException(name, limit, "An idle limit is 100 ms to 24 h, or Timeout.InfiniteTimeSpan for none.");
}
