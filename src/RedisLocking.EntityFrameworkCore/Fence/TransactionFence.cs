using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tokens;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Checks the tokens of a transaction that isn't hidden: for a guard, before it commits, and whenever it might commit unseen.</summary>
internal sealed class TransactionFence(IRelationalConnection connection, FenceChecker checker, TransactionTracker transactions, PoolerWait pooler)
{
    /// <summary>Marks the locks of a new request as still needed after it completes, and adds them to the open transaction, if there is one.</summary>
    public void OnRequestStarted(RunningRequest request)
    {
        foreach (var held in HeldLock.From(request))
        {
            held.OnNeededAfterRequest();
            transactions.Latest?.OnInnerRequestStarted(held);

            // A lease that is reused from a previous request, or that has already been guarded, might precede the snapshot.
            var isNewLease = held.Request == request && transactions.Latest?.HasLockedRow(held) is not true;
            if (isNewLease)
                checker.SnapshotWarning.Check(transactions.Latest, [held], LockEnlistment.Added);
        }
    }

    /// <summary>Checks the tokens of a lease, and locks their rows until the current transaction ends. The connection must be open.</summary>
    /// <remarks>After any failure, the transaction can commit nothing, even without EF Core.</remarks>
    /// <exception cref="LockLostException">The lease is lost, or a newer holder has recorded its token.</exception>
    public async Task GuardAsync(ILockLease lease, bool isExposed, CancellationToken cancellationToken)
    {
        FencedTransaction session = connection.CurrentTransaction is { } current
            ? SqlFence.RequireOpen(current.GetDbTransaction(), lease.Name)
            : ScopeTransaction.Join(connection.DbConnection, lease.Name);
        var transaction = transactions.GetCurrent()!;
        var locks = HeldLock.ForGuard(lease);
        transactions.DependOn(transaction, locks);

        // The application might have released the row locks of a previous guard through the driver.
        if (isExposed)
            checker.KnownRows.Clear();
        try
        {
            lease.ThrowIfLost();

            // Updating the rows now spares the commit its check. It would deadlock with a row lock that another transaction of the request has.
            var state = locks.Exists(checker.Rows.IsLockedAutomaticallyByOther) ? RowState.Locked : RowState.Updated;
            locks.ForEach(static held => held.OnNeededAfterRequest());
            var check = new RowCheck(state, transaction, SqlEffect.Write) { IsGuard = true };
            await checker.EnsureRowStateAsync(locks, check, cancellationToken).ConfigureAwait(false);
            locks.ForEach(static held => held.OnWrite());
        }
        catch when (transaction.Rejection is null)
        {
            await checker.TransactionControl.AbortAsync(transaction, session).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Fences the current transaction with the locks of the async flow, as a write would. The connection must be open.</summary>
    /// <inheritdoc cref="BeforeCommitAsync" path="/param|/exception"/>
    public Task PrepareForWritesAsync(bool isExposed, CancellationToken cancellationToken)
    {
        if (transactions.GetCurrent() is not { } transaction)
            return Task.CompletedTask;

        var locks = HeldLock.FromCurrentFlow();
        transactions.DependOn(transaction, locks);
        var isCheckedAtCommit = transactions.GetKind(transaction, isExposed) == TransactionKind.OfContext;
        var check = isCheckedAtCommit ? RowCheck.Record(transaction, SqlEffect.Write) : RowCheck.Lock(transaction, SqlEffect.Write);
        return checker.EnsureRowStateAsync(locks.FindAll(held => !transaction.HasLockedRow(held)), check, cancellationToken);
    }

    /// <summary>Checks the tokens and locks the fence rows before EF Core commits a transaction.</summary>
    /// <param name="isExposed">Whether the application has the underlying <c>DbTransaction</c>, with which it might have released the row locks.</param>
    /// <param name="cancellationToken">The cancellation token of the commit.</param>
    /// <returns>Whether the check has also committed the transaction, so that EF Core must not commit it.</returns>
    /// <exception cref="LockLostException">A newer holder has recorded its token, so the transaction is rolled back.</exception>
    public async Task<bool> BeforeCommitAsync(bool isExposed, CancellationToken cancellationToken)
    {
        if (transactions.GetCurrent() is not { } transaction)
            return false;

        transaction.DependOnRecordedInnerLocks();
        if (transaction.Locks.Count == 0)
            return false;

        await checker.Terminations.ProbeAsync(transaction, cancellationToken).ConfigureAwait(false);
        if (isExposed)
            checker.KnownRows.Clear();
        var hasCommitted = await CombinedCommit.TryCommitAsync(checker, transaction, cancellationToken).ConfigureAwait(false);
        if (!hasCommitted)
            await CommitCheck.RunAsync(checker, transaction, transaction.Effect, cancellationToken).ConfigureAwait(false);
        if (transaction.Effect.Writes())
            checker.Warnings.OnWriteChecked(transaction.Locks);
        transaction.OnSendingCommit();
        return hasCommitted;
    }

    /// <summary>
    /// Checks the tokens and locks the fence rows before the application obtains the underlying <c>DbTransaction</c>, with which it can read, write and
    /// commit without EF Core.
    /// </summary>
    /// <param name="isSynchronous">Whether the caller blocks its thread.</param>
    /// <param name="delay">The result of <see cref="PoolerWait.StopMeasuringDelay"/>.</param>
    /// <exception cref="LockLostException">A newer holder has recorded its token, so the transaction is rolled back.</exception>
    public async Task BeforeExposingAsync(bool isSynchronous, TimeSpan? delay)
    {
        if (transactions.GetCurrent() is not { Rejection: null } transaction)
            return;

        transaction.DependOnRecordedInnerLocks();
        if (transaction.Locks.Count == 0)
            return;

        transaction.OnWrite(SqlEffect.RawWrite);

        // Skip the rows that are already locked. The application might request the transaction again while a reader is open, when no statement can be sent.
        var unlocked = transaction.Locks.FindAll(held => !transaction.HasLockedRow(held));
        var check = RowCheck.Lock(transaction, SqlEffect.RawQuery);
        if (isSynchronous && unlocked.Count > 0)
            await pooler.CheckSynchronouslyAsync(unlocked, check, delay).ConfigureAwait(false);
        else
            await checker.EnsureRowStateAsync(unlocked, check, CancellationToken.None).ConfigureAwait(false);
        checker.KnownRows.OnConnectionExposed(transaction.Locks);

        // The fence won't see the application's writes, so assume that it makes some.
        transaction.Locks.ForEach(static held => held.OnWrite());
    }

    /// <summary>Checks the tokens and locks the fence rows again, because the rollback releases the row locks that were acquired after the savepoint.</summary>
    public Task AfterRollbackToSavepointAsync()
    {
        if (transactions.GetCurrent() is not { Rejection: null } transaction)
            return Task.CompletedTask;

        var locks = transaction.ForgetRowLocks();
        if (locks.Count == 0)
            return Task.CompletedTask;

        checker.KnownRows.Clear();

        // The transaction can still write, so the check needs an effect that counts as a write. SqlEffect.Standalone is used instead of SqlEffect.Write,
        // which would make a missing fence table an error.
        var check = RowCheck.Lock(transaction, SqlEffect.Standalone);
        return checker.EnsureRowStateAsync(locks, check, CancellationToken.None);
    }

    /// <summary>Stores the outcome of an EF Core transaction, and removes its idle limit. The connection must still be open.</summary>
    public async Task AfterTransactionAsync(bool hasCommitted)
    {
        if (transactions.Latest is not { } transaction)
            return;

        if (hasCommitted)
            transaction.OnCommitted();
        if (transaction.Locks.Count > 0)
            transaction.UpdateGate.Open();
        await transaction.RemoveIdleLimitAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the exception to throw if an operation on a transaction has failed because the database terminated it, and otherwise null.</summary>
    public LockException? DetectTermination(DbTransaction transaction, Exception failure) =>
        transactions.Latest?.DriverTransaction == transaction ? checker.Terminations.Detect(transactions.Latest, failure) : null;
}
