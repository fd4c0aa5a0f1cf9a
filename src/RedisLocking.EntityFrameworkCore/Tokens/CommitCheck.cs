using RedisLocking.EntityFrameworkCore.Commands;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Checks the fencing tokens directly before a commit, and determines which fence rows that commit updates instead of only locking them.</summary>
internal static class CommitCheck
{
    /// <inheritdoc cref="FenceChecker.EnsureRowStateAsync"/>
    public static async Task<CheckResult> RunAsync(
        FenceChecker checker, CheckedTransaction transaction, SqlEffect effect, CancellationToken cancellationToken)
    {
        var toUpdate = effect.Writes() ? transaction.Locks.FindAll(static held => held.NeedsRowUpdate) : [];
        var toLock = transaction.Locks.Except(toUpdate);
        if (toLock.Count > 0)
        {
            var check = RowCheck.BeforeCommit(RowState.Locked, transaction, effect);
            var result = await checker.EnsureRowStateAsync(toLock, check, cancellationToken).ConfigureAwait(false);
            if (result != CheckResult.Passed || toUpdate.Count == 0)
                return result;
        }

        var state = TryReserveRows(checker, transaction, toUpdate) ? RowState.Updated : RowState.Locked;
        return await checker.EnsureRowStateAsync(toUpdate, RowCheck.BeforeCommit(state, transaction, effect), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns whether the transaction can update the rows. Another open transaction of a lease could wait for its row, or fail.</summary>
    public static bool TryReserveRows(FenceChecker checker, CheckedTransaction transaction, LockSet locks)
    {
        // The gate must be closed before the search, which would otherwise miss a transaction that begins a moment later.
        transaction.UpdateGate.Close(locks);
        var hasOtherTransaction = locks.Exists(held => held.HasOpenTransactionOtherThan(transaction) || checker.Rows.IsLockedByOther(held));
        if (hasOtherTransaction)
            transaction.UpdateGate.Open();
        return !hasOtherTransaction;
    }
}
