using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// Performs each <see cref="RowCheck"/> of one context, whose connection must be open. It selects the locks that need a round trip, passes them
/// to a <see cref="TokenComparison"/>, and handles the failures.
/// </summary>
/// <param name="connection">The connection of the context.</param>
/// <param name="idleLimit">The value of <see cref="DbContextFencingOptions.IdleLimit"/>.</param>
/// <param name="warnings">The warnings of the context.</param>
internal sealed class FenceChecker(IRelationalConnection connection, TimeSpan? idleLimit, FenceWarnings warnings)
{
    private bool _hasFoundObstacle;

    private enum Obstacle
    {
        None,
        ReadOnly,
        MissingTable,
    }

    public FenceRows Rows => field ??= new FenceRows(connection);

    public KnownRows Known { get; } = new(connection);

    public FenceWarnings Warnings => warnings;

    public TimeSpan? IdleLimit => idleLimit;

    /// <summary>Whether the application has used the connection directly since it was opened, and might have read in another schema.</summary>
    public bool WasHandedOut { get; set; }

    /// <summary>Whether interceptors of the application can run between the check before a commit and that commit.</summary>
    public bool HasInterceptors { get; init; }

    /// <exception cref="LockLostException">A row has a newer token. If the check has a transaction, that transaction can commit nothing.</exception>
    public async Task<CheckResult> CheckAsync(IEnumerable<HeldLock> locks, RowCheck check, CancellationToken cancellationToken)
    {
        if (check.Transaction?.Rejection is { } previous)
            throw new LockLostException(previous.Name, previous.Message, previous);

        var transaction = check.Transaction?.FindSession(connection.DbConnection);
        var hasTransactionEnded = check.Transaction is not null && transaction is null;
        if (hasTransactionEnded)
            return CheckResult.Passed;

        var session = transaction ?? new SqlSession(connection.DbConnection, check.EndedTransaction);
        session.CommandTimeout = connection.CommandTimeout;
        session.IsSynchronous = check.IsSynchronous;
        HashSet<HeldLock> attempted = [];
        try
        {
            return await CheckPendingAsync(locks, attempted, session, check, cancellationToken).ConfigureAwait(false);
        }
        catch (DbException failure) when (FenceRows.CannotWrite(failure))
        {
            // If the application's command writes, it reports the same error.
            return Skip(attempted, check, Obstacle.ReadOnly);
        }
        catch (DbException failure)
        {
            FenceWarnings.OnStatementFailed(attempted.FirstOrDefault(), failure);
            throw;
        }
        catch (InvalidOperationException failure) when (check.Effect != SqlEffect.Write && Rows.LacksTable(failure))
        {
            return Skip(attempted, check, Obstacle.MissingTable);
        }
        catch (ArgumentException failure) when (transaction is not null && Rows.HasEndedUnnoticed(failure))
        {
            var withoutTransaction = RowCheck.Record(transaction: null, check.Effect) with { EndedTransaction = transaction.Transaction };
            return await CheckAsync(locks, withoutTransaction, cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException rejection) when (transaction is not null)
        {
            // The application might catch the exception and commit anyway.
            check.Transaction!.Rejection = rejection;
            await check.Transaction.RemoveIdleLimitAsync().ConfigureAwait(false);
            await Rows.DoomAsync(transaction).ConfigureAwait(false);
            throw;
        }
    }

    private async Task<CheckResult> CheckPendingAsync(
        IEnumerable<HeldLock> locks, HashSet<HeldLock> attempted, SqlSession session, RowCheck check, CancellationToken cancellationToken)
    {
        var comparison = new TokenComparison(this, session, check);
        while (SelectPending(locks, attempted, check) is [_, ..] pending)
        {
            attempted.UnionWith(pending);
            var obstacle = await FindObstacleAsync(session, check, cancellationToken).ConfigureAwait(false);
            if (obstacle != Obstacle.None)
                return Skip(attempted, check, obstacle);

            await comparison.RunAsync(pending, cancellationToken).ConfigureAwait(false);
        }

        return comparison.Result;
    }

    // Sorting by name keeps two transactions with the same locks from deadlocking. Each batch has one lease per lock, starting with the newest,
    // because that lease can become the successor of the older ones.
    private List<HeldLock> SelectPending(IEnumerable<HeldLock> locks, HashSet<HeldLock> attempted, RowCheck check) =>
    [
        .. locks.OrderBy(held => held.Claim.Name.Value, StringComparer.Ordinal).ThenByDescending(held => held.Claim.Token.Value)
            .Select(held => Rows.GetLatestSuccessor(held))
            .Where(held => !attempted.Contains(held) && check.Transaction?.HasReplaced(held) is not true)
            .Where(held => Known.GetState(held, check.Transaction) < check.Required)
            .DistinctBy(held => held.Claim.Name),
    ];

    // On PostgreSQL, a failed statement aborts the application's transaction, so obstacles must be detected in advance.
    private async Task<Obstacle> FindObstacleAsync(SqlSession session, RowCheck check, CancellationToken cancellationToken)
    {
        if (check.Transaction is not { IsUsable: false } transaction)
            return Obstacle.None;

        if (transaction.IsHidden)
        {
            // A hidden transaction may fail, because the command then runs without it.
            transaction.IsUsable = true;
            if (Rows.Provider.BeginWithDefaults is { } begin)
                session.PrependToNext(begin);
            return Obstacle.None;
        }

        // Before a commit, an earlier check would already have met the obstacle.
        if (check.IsCommitNext && !_hasFoundObstacle)
            return Obstacle.None;

        var (isReadOnly, lacksTable, sessionId) = await Rows.FindObstaclesAsync(session, cancellationToken).ConfigureAwait(false);
        transaction.IsUsable = !isReadOnly && !lacksTable;
        transaction.Session = sessionId;
        if (isReadOnly)
            return Obstacle.ReadOnly;

        // A write that EF Core has generated must fail without the table.
        return lacksTable && check.Effect != SqlEffect.Write ? Obstacle.MissingTable : Obstacle.None;
    }

    // No holder can have recorded a token in a database without the table. The request might be about to migrate that database.
    private CheckResult Skip(HashSet<HeldLock> locks, RowCheck check, Obstacle obstacle)
    {
        _hasFoundObstacle = true;
        foreach (var held in locks)
        {
            if (obstacle == Obstacle.MissingTable)
                warnings.OnMissingTable(held, check.Effect);
            else if (!check.Effect.Writes() && !Rows.GetClaim(held).IsRecorded)
                held.HasUnprotectedRead = true;

            // Later reads would meet the same obstacle. A commit still checks the row.
            if (!check.LocksRows)
                Known.SetState(held, RowState.Recorded, check.Transaction);
        }

        return CheckResult.Skipped;
    }
}
