using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>
/// Determines whether the database has terminated a context's transaction because of an idle limit or a newer lock holder, and creates the exception that
/// reports that.
/// </summary>
/// <remarks>
/// Only PostgreSQL states the cause, so it's otherwise inferred from a lost lease or from the idle time. Any other connection failure remains the driver's
/// exception, which an execution strategy can retry.
/// </remarks>
internal sealed class TerminationDetector(IRelationalConnection connection, FenceChecker checker)
{
    private const string PostgreSqlIdleTimeout = "25P03";

    // The owner of a terminated transaction can still try to commit it after EF Core has discarded it, so this outlives the context's current transaction.
    private (object Transaction, LockException Exception)? _latest;

    /// <summary>Returns the exception that has reported the termination of a transaction, or null if there is none.</summary>
    /// <param name="transaction">The <see cref="CheckedTransaction.Identity"/> of the transaction.</param>
    public LockException? Find(object transaction) => _latest is { } latest && latest.Transaction.Equals(transaction) ? latest.Exception : null;

    /// <summary>Returns the exception to throw if a statement has failed because its transaction was terminated, and otherwise null.</summary>
    public LockException? Detect(CheckedTransaction? transaction, Exception failure) =>
        CanBeTerminated(transaction) && SqlSession.IsConnectionFailure(failure) ? DetectCore(transaction, failure) : null;

    /// <summary>
    /// Sends a statement if the transaction might have been terminated. Call this before the commit, whose own failure would leave the outcome unknown.
    /// </summary>
    /// <exception cref="LockException">The transaction was terminated.</exception>
    public async Task ProbeAsync(CheckedTransaction transaction, CancellationToken cancellationToken)
    {
        if (!CanBeTerminated(transaction) || !MayHaveBeenTerminated(transaction))
            return;

        try
        {
            if (transaction.FindSession(connection.DbConnection) is { } session)
                await session.ExecuteAsync("SELECT 1", [], cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (SqlSession.IsConnectionFailure(failure))
        {
            ThrowIfTerminated(transaction, failure);
            throw;
        }

        // The driver might have noticed the termination earlier, and closed the connection.
        ThrowIfTerminated(transaction, failure: null);
    }

    private void ThrowIfTerminated(CheckedTransaction transaction, Exception? failure)
    {
        var termination = DetectCore(transaction, failure);
        if (termination is not null)
            throw termination;
    }

    private bool CanBeTerminated([NotNullWhen(true)] CheckedTransaction? transaction) =>
        transaction is { Locks.Count: > 0, Rejection: null } && checker.Rows.Provider.HasIdleLimit;

    private bool MayHaveBeenTerminated(CheckedTransaction transaction)
    {
        var idleTime = transaction.IdleClock!.IdleTime;
        return HasExceededLimit(transaction) || transaction.Locks.Exists(held => held.IsLost || idleTime >= DefaultIdleLimits.GetPauseThreshold(held.Lease));
    }

    private bool HasExceededLimit(CheckedTransaction transaction)
    {
        var limit = transaction.IdleLimit ?? checker.PauseProtection.FindLimit(transaction);
        return transaction.IdleClock!.IdleTime >= limit;
    }

    private LockException? DetectCore(CheckedTransaction transaction, Exception? failure)
    {
        if (Find(transaction.Identity) is { } reported)
            return reported;

        var hasTimedOut = failure is DbException { SqlState: PostgreSqlIdleTimeout };
        var isDisconnectedBeforeCommit = connection.DbConnection.State != ConnectionState.Open && !transaction.IsCommitSent;
        if (!hasTimedOut && !isDisconnectedBeforeCommit)
            return null;

        var lost = transaction.Locks.Find(static held => !held.IsStillHeld());
        if (lost is null && !hasTimedOut && !HasExceededLimit(transaction))
            return null;

        var name = (lost ?? transaction.Locks[0]).Entry.Name;
        var message = ConnectionLostException.CreateMessage(name);
        LockException termination = lost is null
            ? new LockUnavailableException(name, message, failure) { IsDatabaseFailure = true }
            : new LockLostException(name, message, failure);
        _latest = (transaction.Identity, termination);
        return termination;
    }
}
