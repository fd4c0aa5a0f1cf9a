using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Compares the fencing tokens with their fence rows for one <see cref="RowCheck"/>.</summary>
/// <remarks>
/// The row determines the outcome, so a lost lease can still write until a newer holder records its token or locks the row:
/// <list type="bullet">
/// <item>The row has this lease's token: the check passes (<see cref="VerifyAsync"/>).</item>
/// <item>The row is missing or has an older token: this lease's token is recorded (<see cref="RecordAsync"/>).</item>
/// <item>The row has a newer token: the work is rejected (<see cref="OnNewerToken"/>).</item>
/// </list>
/// There are exceptions. For example, <see cref="RecordAsync"/> can reject a very old lost lease under which data was already read, even if the row has
/// no newer token. <see cref="OnNewerToken"/> allows some commands even if the row has a newer token.
/// </remarks>
internal sealed class TokenComparison(FenceChecker checker, SqlSession session, RowCheck check)
{
    public CheckResult Result { get; private set; } = CheckResult.Passed;

    /// <summary>Gets the locks that the check has selected so far. A failure is attributed to them.</summary>
    public LockSet Attempted { get; private set; } = [];

    private FenceRows Rows => checker.Rows;

    public void OnBatchSelected(LockSet batch) => Attempted = Attempted.Union(batch);

    /// <summary>Compares the tokens of the locks. Each step returns the locks that it couldn't decide, and the last one records their tokens.</summary>
    /// <exception cref="LockLostException">A row has a newer token.</exception>
    public async Task RunAsync(LockSet locks, CancellationToken cancellationToken)
    {
        var pending = await ExcludeWrittenByOtherTransactionAsync(locks, cancellationToken).ConfigureAwait(false);

        // SQLite allows only one writer. If another transaction of this async flow has written a fence row, recording any token would wait for it, so
        // the command runs without recording them. A lock whose token isn't recorded yet then doesn't protect what the command reads.
        var wouldWaitForItself = Rows.Provider.HasOneWriter && !check.LocksRows && HeldLock.FromCurrentFlow().Exists(Rows.IsWrittenByOther);
        if (wouldWaitForItself)
        {
            pending.FindAll(held => !Rows.GetLeaseState(held).IsRecorded).ForEach(static held => held.OnUnprotectedRead());
            return;
        }

        await VerifySnapshotAsync(pending, cancellationToken).ConfigureAwait(false);

        // Try without a row lock first if the check allows it. Otherwise, a holder that is paused in its transaction would block the next one.
        if (!check.LocksRows)
            pending = await VerifyAsync(pending, RowState.Recorded, cancellationToken).ConfigureAwait(false);

        if (session is FencedTransaction transaction && pending.Count > 0)
        {
            var state = check.LocksRows ? check.RequiredState : RowState.Locked;
            await checker.PauseProtection.BeforeLockingAsync(transaction, check, pending, cancellationToken).ConfigureAwait(false);

            // A guard always writes its rows. Verifying them would only lock them at SERIALIZABLE, which doesn't make an older snapshot fail.
            if (check is not { IsGuard: true, RequiredState: RowState.Updated })
                pending = await VerifyAsync(pending, state, cancellationToken).ConfigureAwait(false);
        }

        pending = await ExcludeSupersededAsync(pending, cancellationToken).ConfigureAwait(false);
        await RecordAsync(pending, cancellationToken).ConfigureAwait(false);
    }

    // Excludes the locks whose rows another transaction of the same lease has written. That transaction already blocks the next holder, and waiting for it
    // would deadlock the request.
    private async Task<LockSet> ExcludeWrittenByOtherTransactionAsync(LockSet locks, CancellationToken cancellationToken)
    {
        var candidates = check.IsGuard ? locks.FindAll(Rows.IsLockedAutomaticallyByOther) : locks;
        var writtenByOther = await Rows.FindWrittenByOtherAsync(session, candidates, cancellationToken).ConfigureAwait(false);
        if (check.LocksRows || check.Effect.Writes())
        {
            // Not every database can confirm that the other transaction is still open, so also look for a newer token.
            var superseded = await Rows.FindSupersededAsync(session, writtenByOther, cancellationToken).ConfigureAwait(false);
            foreach (var held in writtenByOther)
            {
                if (superseded.Contains(held))
                    OnNewerToken(held);

                // If the other transaction is rolled back, this write remains without its token, and a previous holder can overwrite it.
                if (check.Effect.Writes() && IsRecordedInOtherOpenTransaction(held))
                    throw UnprotectedWrites.CreateIndependentWriteRejection(held);
            }
        }

        return locks.Except(writtenByOther);
    }

    private bool IsRecordedInOtherOpenTransaction(HeldLock held) =>
        held.RecordedIn is { IsOpen: true } recordedIn && check.Transaction?.IsSameAs(recordedIn) is not true;

    // Recording a token in a transaction reveals whether its snapshot is outdated. If another connection has recorded it, MySQL locks the current row without
    // an error, so a plain query determines whether the snapshot contains the token. The other databases report a serialization failure.
    private async Task VerifySnapshotAsync(LockSet locks, CancellationToken cancellationToken)
    {
        if (check.Transaction is not { } transaction || !Rows.Provider.LocksRowsWithoutSnapshot)
            return;

        var unverified = transaction.TakeLocksAfterSnapshot(locks).FindAll(held => Rows.GetLeaseState(held).IsRecorded);
        var missing = await Rows.FindMismatchedAsync(session, unverified, RowState.Recorded, cancellationToken).ConfigureAwait(false);
        if (missing is [var first, ..])
            transaction.OnTokenMissingFromSnapshot(first);
    }

    /// <summary>
    /// Verifies that each previously recorded token is still in its row, and locks or updates the rows if <paramref name="state"/>
    /// requires it. Returns the locks whose tokens must still be recorded.
    /// </summary>
    private async Task<LockSet> VerifyAsync(LockSet locks, RowState state, CancellationToken cancellationToken)
    {
        var expected = locks.FindAll(held => held.WasRecorded);
        var mismatched = await FindMismatchedAsync(expected, state, cancellationToken).ConfigureAwait(false);
        var verified = expected.Except(mismatched);
        OnPassed(verified, state);
        return locks.Except(verified);
    }

    // A lost lease doesn't wait for its row. The new holder might be waiting for this transaction, and the database could fail either of them.
    private Task<LockSet> FindMismatchedAsync(LockSet locks, RowState state, CancellationToken cancellationToken)
    {
        var lost = state >= RowState.Locked ? locks.Find(held => held.IsLost && !MayQueryWhenSuperseded(held)) : null;
        return lost is null
            ? Rows.FindMismatchedAsync(session, locks, state, cancellationToken)
            : Rows.FindMismatchedWithoutWaitingAsync(session, locks, state, lost.Entry.Name, cancellationToken);
    }

    // Recording a token would wait for the newer holder's transaction and lock its row. That is unnecessary for a query that is allowed even with an
    // outdated token, and can deadlock a transaction that has locked data, so these two first look for a newer token without waiting.
    private async Task<LockSet> ExcludeSupersededAsync(LockSet locks, CancellationToken cancellationToken)
    {
        var candidates = locks.FindAll(held => MayQueryWhenSuperseded(held) || MayDeadlockWithNewerHolder(held));
        var superseded = await Rows.FindSupersededAsync(session, candidates, cancellationToken).ConfigureAwait(false);
        foreach (var held in superseded)
            OnNewerToken(held);
        return locks.Except(superseded);
    }

    // On MySQL, the verification has already locked the row even though it didn't match, and another query might create the snapshot too early.
    private bool MayDeadlockWithNewerHolder(HeldLock held)
    {
        var mayHaveLockedData = check.Transaction is { IsHidden: false };
        var isProbablySuperseded = held.WasRecorded && (check.IsCommitNext || held.IsLost);
        return mayHaveLockedData && isProbablySuperseded && !Rows.Provider.LocksRowsWithoutSnapshot;
    }

    /// <summary>Writes the token of each lease to its row, unless the row has a newer token.</summary>
    private async Task RecordAsync(LockSet locks, CancellationToken cancellationToken)
    {
        // A guard precedes the reads that it protects, so a retry can guard its new transaction after a rollback.
        var readWithoutToken = check.IsGuard ? [] : locks.FindAll(HasReadWithoutToken);

        // Reject a lease that is lost and very old, because a newer holder might have changed the data that was read, and the cleanup of the fence table
        // might have removed that holder's row since. MayPredateCleanup is true only for a lost lease, so ThrowIfLost always throws here.
        var unverifiable = readWithoutToken.Find(held => held.MayPredateCleanup);
        unverifiable?.Lease.ThrowIfLost();

        while (locks.Count > 0)
        {
            var superseded = await Rows.RecordAsync(session, locks, check.NextQuery, cancellationToken).ConfigureAwait(false);
            if (superseded is null)
                break;

            // This call usually throws. If it allows the command, try again without that lock.
            OnNewerToken(superseded);
            locks = locks.Except([superseded]);
        }

        // If a guard has only written a token again, a rollback of its transaction doesn't remove that token.
        var added = check.IsGuard ? locks.FindAll(held => !Rows.GetLeaseState(held).IsRecorded || WasRolledBack(held)) : locks;
        foreach (var held in added)
        {
            if (readWithoutToken.Contains(held))
                held.OnUnprotectedRead();
            if (readWithoutToken.Contains(held) && WasRolledBack(held))
                held.OnRolledBackAfterRead();
            held.OnRecorded(check.Transaction);
            checker.SnapshotWarning.Check(check.Transaction, [held], LockEnlistment.TokenRecorded);
            Rows.GetLeaseState(held).OnRecorded();
        }

        var state = check.Transaction is null ? RowState.Recorded : RowState.Updated;
        OnPassed(locks, state);
    }

    /// <summary>
    /// Rejects the work of a lease whose row has a newer token. A query is still allowed if the handler might already have committed a write. A command that
    /// has outlived its request is also allowed, with a warning.
    /// </summary>
    private void OnNewerToken(HeldLock held)
    {
        if (MayQueryWhenSuperseded(held))
            Result = CheckResult.Superseded;
        else if (held.IsNoLongerNeeded)
            checker.Warnings.OnWriteAfterRequest(held.Request);
        else
            throw Rows.CreateRejection(held);
    }

    // A query is allowed after the handler might have committed, because its failure would make the caller retry work that is already stored.
    private bool MayQueryWhenSuperseded(HeldLock held) => check.IsForQuery && held.MayHaveCommitted;

    /// <summary>Caches the state of the rows, and makes row locks known to the other transactions of the leases, so that they don't wait for them.</summary>
    private void OnPassed(LockSet locks, RowState state)
    {
        // If a token is already committed, don't replace that state with one that is valid only until this transaction ends.
        var changed = check.IsCommitNext ? locks.FindAll(held => checker.KnownRows.GetState(held, transaction: null) != RowState.Recorded) : locks;
        checker.KnownRows.SetState(changed, state, check.Transaction);

        if (state < RowState.Locked)
            return;

        var transaction = check.Transaction!;
        transaction.MarkRowsLocked(locks);
        if (state == RowState.Updated)
            locks.ForEach(static held => held.OnRowUpdated());

        // Directly before a commit, only an interceptor can start another transaction, and it must not wait for an updated row.
        var isExclusive = state == RowState.Updated;
        if (check.IsCommitNext && !(isExclusive && checker.HasInterceptors))
            return;

        // SqlFence and guards wait for a row lock that isn't automatic, because their transactions could outlast this one.
        var isAutomatic = !check.IsGuard && !check.IsCommitNext;
        foreach (var held in locks)
            Rows.GetLeaseState(held).Add(transaction.CreateRowHolder(held, session.Connection, isExclusive, isAutomatic));
    }

    /// <summary>
    /// Determines whether the handler might have read data that its fencing token didn't protect. If a token that was already recorded must be recorded
    /// again, it was rolled back or is in another fence table, so a previous holder might have committed since the read.
    /// </summary>
    private bool HasReadWithoutToken(HeldLock held)
    {
        if (!held.HasRead)
            return false;

        // The application might have read in any schema, so a token that was recorded elsewhere might not have protected that read.
        if (checker.KnownRows.IsConnectionExposed)
            return held.WasRecorded;

        // If the token was recorded in this database and wasn't rolled back, the row probably lacks it because the context has switched to another schema.
        // That's harmless before a read, which the token is about to protect. A write, however, might depend on what was read in the previous schema.
        var wasRecordedInThisDatabase = Rows.GetLeaseState(held).IsRecorded;
        return wasRecordedInThisDatabase && (check.Effect.Writes() || WasRolledBack(held));
    }

    private bool WasRolledBack(HeldLock held) => held.RecordedIn is { IsOpen: false, HasCommitted: false } && Rows.GetLeaseState(held).IsRecorded;
}
