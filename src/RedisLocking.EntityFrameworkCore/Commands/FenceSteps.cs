namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Specifies the steps that are performed before a command.</summary>
[Flags]
internal enum FenceSteps
{
    None = 0,

    /// <summary>Throws if the guarded transaction has failed or ended.</summary>
    CheckGuard = 1 << 0,

    /// <summary>Throws, because a second context must not write outside of the transaction of a <c>[Fenced]</c> handler.</summary>
    RejectOutsideFencedTransaction = 1 << 1,

    /// <summary>Reports a query with raw SQL outside of the transaction of a <c>[Fenced]</c> handler, because that SQL might write.</summary>
    WarnOfSqlOutsideFencedTransaction = 1 << 2,

    /// <summary>Checks that the guarded transaction still exists in the database, if the driver can't detect that it has completed.</summary>
    CheckWrite = 1 << 3,

    /// <summary>Reports a write under a read lock or a semaphore permit, which can't be fenced.</summary>
    WarnOfSharedLock = 1 << 4,

    /// <summary>Reports SQL whose writes can be committed separately from the check of the tokens.</summary>
    WarnOfUnguardedSql = 1 << 5,

    /// <summary>Reports a save of an entity that was loaded before the lock.</summary>
    WarnOfOldEntities = 1 << 6,

    /// <summary>Leaves the recording of the tokens to another context's open transaction. No other holder can write before that transaction commits.</summary>
    DeferToOtherWriter = 1 << 7,

    /// <summary>Checks the tokens again, without a transaction. A pause between that check and the command isn't covered.</summary>
    RecheckToken = 1 << 8,

    /// <summary>Makes the commit of the transaction depend on the locks.</summary>
    DependOnLocks = 1 << 9,

    /// <summary>Begins a new transaction if the database has terminated the current one without the driver detecting it.</summary>
    RestartTransaction = 1 << 10,

    /// <summary>Records the tokens, unless the context has already done so.</summary>
    RecordToken = 1 << 11,

    /// <summary>Wraps the command in a hidden transaction that locks the fence rows.</summary>
    BeginTransaction = 1 << 12,

    /// <summary>Applies the idle limit to the hidden transaction, because no application code runs before it commits.</summary>
    LimitIdleTime = 1 << 13,

    /// <summary>Logs a warning after the command if the command itself has completed the hidden transaction.</summary>
    WatchForCommit = 1 << 14,

    /// <summary>Checks the tokens and locks their rows now, because the commit might bypass EF Core.</summary>
    LockRow = 1 << 15,

    /// <summary>Reports a second commit under one lease, and a write after reads without a recorded token.</summary>
    TrackWrite = 1 << 16,

    /// <summary>Treats the fence rows as unlocked, because the command might end the transaction or roll part of it back.</summary>
    ForgetRowLocks = 1 << 17,

    /// <summary>Makes the next command check the tokens again, because this one might switch the connection to another fence table.</summary>
    ClearKnownRows = 1 << 18,

    /// <summary>Reports a second read under a read lock.</summary>
    TrackRead = 1 << 19,
}
