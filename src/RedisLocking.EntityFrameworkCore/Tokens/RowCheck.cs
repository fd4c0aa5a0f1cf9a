using System.Data.Common;
using RedisLocking.EntityFrameworkCore.Commands;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Specifies what a context knows about a lock's fence row. Each state implies the preceding ones.</summary>
internal enum RowState
{
    /// <summary>The row might have the token of another lease.</summary>
    Unknown,

    /// <summary>
    /// The lease's token has been written to the row, so no previous holder can commit anymore. Reads require this state. The context also uses this state if
    /// the check was skipped (see <see cref="CheckResult.Skipped"/>), to avoid repeating it before each read.
    /// </summary>
    Recorded,

    /// <summary>The transaction has locked the row with the lease's token in it, so the next holder waits for it. Commits require this state.</summary>
    Locked,

    /// <summary>The transaction has also updated the row, so after its commit, a transaction with an older snapshot can't record a token.</summary>
    Updated,
}

/// <summary>Specifies the result of a <see cref="RowCheck"/> that hasn't thrown <see cref="LockLostException"/>.</summary>
internal enum CheckResult
{
    Passed,

    /// <summary>A row has a newer token, but the command is a query that may still run. It must not write.</summary>
    Superseded,

    /// <summary>The database is read-only or has no fence table.</summary>
    Skipped,
}

/// <summary>Describes a check of the fencing tokens in the fence table, and whether it must also lock or update their rows.</summary>
/// <param name="RequiredState">The state that the rows must reach.</param>
/// <param name="Transaction">The transaction to check in, or null to autocommit.</param>
/// <param name="Effect">What the command or commit that follows the check does.</param>
internal sealed record RowCheck(RowState RequiredState, CheckedTransaction? Transaction, SqlEffect Effect)
{
    /// <summary>
    /// Gets whether the transaction commits without returning to the handler after this check. Only in that case is the default idle limit as
    /// short as the TTL, because it could otherwise abort the transaction of a slow handler.
    /// </summary>
    public bool IsCommitNext { get; init; }

    /// <summary>
    /// Gets whether the application has requested the check, and relies on its row locks. The check is then never skipped, and waits for another guard of
    /// the same lease.
    /// </summary>
    public bool IsGuard { get; init; }

    /// <summary>Gets whether the caller blocks its thread. The check then uses the driver's synchronous methods, so that it needs no second thread.</summary>
    public bool IsSynchronous { get; init; }

    /// <summary>Gets a transaction that the database has already completed, but that the driver still requires on each command.</summary>
    public DbTransaction? EndedTransaction { get; init; }

    /// <summary>Gets the query that follows the check, if it can be sent together with the statement that records the tokens.</summary>
    public CombinedCommand? NextQuery { get; init; }

    public bool LocksRows => RequiredState >= RowState.Locked;

    /// <summary>Gets whether a missing fence table is an error. Only writes that EF Core generates require it, because raw SQL can be a migration.</summary>
    public bool RequiresTable => Effect == SqlEffect.Write;

    /// <summary>
    /// Gets whether the check is for a single query, and not for a transaction in which the application can also write. A check that locks rows qualifies
    /// only in a hidden transaction.
    /// </summary>
    public bool IsForQuery => (Effect is SqlEffect.Read or SqlEffect.RawQuery) && (!LocksRows || Transaction is { IsHidden: true });

    /// <summary>Creates a check that records the tokens, unless the context has already done so.</summary>
    public static RowCheck Record(CheckedTransaction? transaction, SqlEffect effect, CombinedCommand? nextQuery = null) =>
        new(RowState.Recorded, transaction, effect) { NextQuery = nextQuery };

    /// <summary>Creates a check that verifies the tokens, and locks their rows until the transaction ends.</summary>
    public static RowCheck Lock(CheckedTransaction transaction, SqlEffect effect) => new(RowState.Locked, transaction, effect);

    /// <summary>Creates a check that directly precedes a commit.</summary>
    public static RowCheck BeforeCommit(RowState state, CheckedTransaction transaction, SqlEffect effect) =>
        new(state, transaction, effect) { IsCommitNext = true };
}
