using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Specifies how a lock becomes part of a transaction.</summary>
internal enum LockEnlistment
{
    /// <summary>The transaction is used under the lock for the first time.</summary>
    Added,

    /// <summary>The lock's fencing token is recorded inside the transaction.</summary>
    TokenRecorded,
}

/// <summary>Determines whether the snapshot of a transaction can miss a commit of the previous lock holder, and logs warning 122.</summary>
internal sealed class SnapshotWarning(FenceChecker checker)
{
    public void Check(CheckedTransaction? transaction, IEnumerable<HeldLock> locks, LockEnlistment enlistment)
    {
        if (transaction is null)
            return;

        // A completed request reads nothing more, so it needs no warning. Its lock is only still held for its unsaved changes.
        var running = locks.FirstOrDefault(static held => !held.Request.HasEnded);
        if (running is null)
            return;

        var precedesToken = enlistment == LockEnlistment.Added ? transaction.HasSnapshot : checker.TransactionControl.CreatesSnapshotBeforeLocking(transaction);
        if (!precedesToken)
            return;

        transaction.AddLocksAfterSnapshot(locks);
        running.Request.WarnOnce(FencingLog.SnapshotBeforeLock, checker.Warnings.ContextName);
    }
}
