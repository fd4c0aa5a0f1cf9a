using System.Data;
using System.Data.Common;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Checks the tokens of a write in the write's own statement, which autocommits. It only accepts: a separate check decides every other case.</summary>
internal static class CombinedWrite
{
    /// <summary>Sends the write, unless <see cref="CombinedCommand.WasSent"/> is false afterward. Returns its implicit transaction.</summary>
    /// <exception cref="LockLostException">The write has failed, and a newer holder has recorded its token.</exception>
    public static async Task<CheckedTransaction> TrySendAsync(
        FenceChecker checker, CombinedCommand write, LockSet locks, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var transaction = new CheckedTransaction(write) { IsHidden = true };
        transaction.DependOn(locks);
        Exception? failure;
        try
        {
            if (locks.Exists(static held => held.IsLost || held.HasSuccessor) || !CommitCheck.TryReserveRows(checker, transaction, locks))
                return transaction;

            UnprotectedWrites.ThrowIfReadIsOutdated(locks, RowCheck.Lock(transaction, SqlEffect.Write));
            var (clause, values) = PostgreSqlDatabase.GetCheckClause(checker.Rows.Table, locks.Entries);
            using var watch = checker.Rows.WatchForPausedHolder(locks);
            failure = await write.SendWriteAsync(clause, values, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            transaction.End();
            transaction.UpdateGate.Open();
        }

        if (failure is null)
            transaction.OnCommitted();
        else if (failure is DbException { SqlState: not null } error && write.Connection.State == ConnectionState.Open)
            await OnDatabaseErrorAsync(checker, write, locks, error, cancellationToken).ConfigureAwait(false);
        return transaction;
    }

    // The write runs before its check, so an error such as a duplicate key can be the result of a newer holder's work.
    private static Task OnDatabaseErrorAsync(
        FenceChecker checker, CombinedCommand write, LockSet locks, DbException error, CancellationToken cancellationToken) =>
        PostgreSqlDatabase.MayComeFromCheckClause(error) ? write.DiscardAsync() : checker.RecheckAsync(locks, SqlEffect.Write, cancellationToken);
}
