using System.Data.Common;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Checks the tokens of a transaction and commits it in one round trip. It only accepts: <see cref="CommitCheck"/> decides every other case.</summary>
internal static class CombinedCommit
{
    private const string Savepoint = "SAVEPOINT redis_locking_check";

    /// <summary>Returns true if the transaction has committed, and false if it's unchanged. Throws the errors of the commit.</summary>
    public static async Task<bool> TryCommitAsync(FenceChecker checker, CheckedTransaction transaction, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested || !IsEligible(checker, transaction))
            return false;
        if (LocalTransaction.Find(transaction.DriverTransaction!) is not { } session)
            return false;

        var canUpdateRows = CommitCheck.TryReserveRows(checker, transaction, transaction.Locks);
        if (!canUpdateRows)
            return false;

        var (clause, values) = PostgreSqlDatabase.GetCheckClause(checker.Rows.Table, transaction.Locks.Entries);
        transaction.OnSendingCommit();
        try
        {
            // PostgreSQL skips the rest of a command after an error. The command has the driver's timeout instead of EF Core's, like any other commit.
            await session.ExecuteAsync($"{Savepoint};\n{clause}SELECT;\nCOMMIT", values, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (DbException failure) when (failure.SqlState is not null && session.IsOpen)
        {
            // No transaction is open after a failed commit. The SQLSTATE can't identify the failed statement, because a deferred trigger can raise any.
            transaction.OnCommitSkipped();
            var hasSavepoint = failure.SqlState != TransactionControl.PostgreSqlFailedTransaction;
            if (hasSavepoint)
                await session.ExecuteAsync($"ROLLBACK TO {Savepoint};\nRELEASE {Savepoint}", [], CancellationToken.None).ConfigureAwait(false);
            return false;
        }
    }

    private static bool IsEligible(FenceChecker checker, CheckedTransaction transaction)
    {
        if (transaction is not { Effect: SqlEffect.Write, Rejection: null, DriverTransaction: not null })
            return false;

        // A transaction interceptor expects to run before the commit, and can prevent it.
        if (checker.Interceptors.ForTransactions || !checker.CanCombine(transaction.Locks))
            return false;

        // A token that was recorded in the transaction needs no further check. A matching row doesn't prove that a read before a rollback was protected.
        return !checker.TransactionControl.UsesSnapshots(transaction)
            && checker.KnownRows.AreRecorded(transaction.Locks, transaction: null)
            && !transaction.Locks.Exists(static held => held.IsLost || held.HasRolledBackAfterRead);
    }
}
