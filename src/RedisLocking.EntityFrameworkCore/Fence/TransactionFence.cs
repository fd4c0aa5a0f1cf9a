using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Checks the tokens of a transaction that the application or EF Core has begun: before it commits, and whenever it might commit unseen.</summary>
internal sealed class TransactionFence(IRelationalConnection connection, FenceChecker checker, TransactionTracker transactions, PoolerWait pooler)
{
    /// <summary>Marks the locks of a new request as still needed after it completes, and adds them to the open transaction, if there is one.</summary>
    public void OnRequestStarted(RunningRequest request)
    {
        foreach (var held in HeldLock.From(request))
        {
            held.OnNeededAfterRequest();
            transactions.Latest?.OnInnerRequestStarted(held);

            // A lease that is reused from a previous request might have been acquired before the snapshot was created.
            var isNewLease = held.Request == request;
            if (isNewLease)
                checker.SnapshotWarning.Check(transactions.Latest, [held], LockEnlistment.Added);
        }
    }

    /// <summary>
    /// Records the tokens of the enclosing locks before a <c>[Fenced]</c> handler runs in the current transaction. If the commit might bypass EF Core, their
    /// rows are also locked. The connection must be open.
    /// </summary>
    /// <exception cref="LockLostException">A newer holder has recorded its token, so the transaction is rolled back.</exception>
    public Task BeforeJoinedHandlerAsync(LockSet locks, bool isExposed, CancellationToken cancellationToken)
    {
        if (transactions.GetCurrent() is not { } transaction)
            return Task.CompletedTask;

        transactions.DependOn(transaction, locks);
        var isCheckedAtCommit = transactions.GetKind(transaction, isExposed) == TransactionKind.OfContext;
        var check = isCheckedAtCommit ? RowCheck.Record(transaction, SqlEffect.Write) : RowCheck.Lock(transaction, SqlEffect.Write);
        return checker.EnsureRowStateAsync(locks.FindAll(held => !transaction.HasLockedRow(held)), check, cancellationToken);
    }

    /// <summary>
    /// Called before a <c>[Fenced]</c> handler checks its fencing token in an application-managed transaction. Logs a warning if that check will create
    /// the transaction's snapshot before it locks the fence row, because the snapshot can then miss a commit of the previous lock holder.
    /// </summary>
    public void BeforeGuardInJoinedTransaction()
    {
        var unrecorded = HeldLock.FromCurrentFlow().Where(held => !held.WasRecorded);
        checker.SnapshotWarning.Check(transactions.GetCurrent(), unrecorded, LockEnlistment.TokenRecorded);
    }

    /// <summary>Reports the first guard of a new transaction. No savepoint can undo it, so the commit doesn't check those rows again.</summary>
    public void AfterFirstGuard(ILockLease lease)
    {
        // The guard doesn't write a row that another transaction of the lease has locked, and only the commit's check links the previous leases.
        var guarded = lease.Flatten().ToHashSet();
        var written = HeldLock.FromCurrentFlow()
            .FindAll(held => guarded.Contains(held.Lease) && held.PreviousLeases.Count == 0)
            .FindAll(held => checker.Rows.GetLeaseState(held).WasLastWrittenBy(connection.DbConnection));
        checker.KnownRows.SetState(written, RowState.Updated, transactions.GetCurrent());
    }

    /// <summary>Checks the tokens and locks the fence rows before EF Core commits a transaction.</summary>
    /// <param name="isExposed">Whether the application has the underlying <c>DbTransaction</c>, with which it might have released the row locks.</param>
    /// <param name="cancellationToken">The cancellation token of the commit.</param>
    /// <exception cref="LockLostException">A newer holder has recorded its token, so the transaction is rolled back.</exception>
    public async Task BeforeCommitAsync(bool isExposed, CancellationToken cancellationToken)
    {
        if (transactions.GetCurrent() is not { } transaction)
            return;

        transaction.DependOnRecordedInnerLocks();
        if (transaction.Locks.Count == 0)
            return;

        await checker.Terminations.ProbeAsync(transaction, cancellationToken).ConfigureAwait(false);
        if (isExposed)
            checker.KnownRows.Clear();
        await CommitCheck.RunAsync(checker, transaction, transaction.Effect, cancellationToken).ConfigureAwait(false);
        AdoptTokensOfGuard(transaction);
        if (transaction.Effect.Writes())
            checker.Warnings.OnWriteChecked(transaction.Locks);
        transaction.OnSendingCommit();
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
        if (transaction.Locks.Count == 0 || FencedHandlers.IsRunningInDatabaseOf(connection.Context))
            return;

        transaction.OnWrite(SqlEffect.RawWrite);

        // Skip the rows that are already locked. The application might request the transaction again while a reader is open, when no statement can be sent.
        var unlocked = transaction.Locks.FindAll(held => !transaction.HasLockedRow(held));
        var check = RowCheck.Lock(transaction, SqlEffect.RawQuery);
        if (isSynchronous && unlocked.Count > 0)
            await pooler.CheckSynchronouslyAsync(unlocked, check, delay).ConfigureAwait(false);
        else
            await checker.EnsureRowStateAsync(unlocked, check, CancellationToken.None).ConfigureAwait(false);
        checker.Schema.OnConnectionExposed(transaction.Locks);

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

    // The check has skipped the rows of AfterFirstGuard, so it hasn't noted that their tokens are recorded.
    private void AdoptTokensOfGuard(CheckedTransaction transaction)
    {
        foreach (var held in transaction.Locks)
        {
            if (checker.KnownRows.GetState(held, transaction) != RowState.Updated || checker.Rows.GetLeaseState(held) is not { IsRecorded: false } state)
                continue;

            held.OnRecorded(transaction);
            state.OnRecorded();
        }
    }
}
