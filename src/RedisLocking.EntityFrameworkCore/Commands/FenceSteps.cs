namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>What happens before a command, in this order.</summary>
[Flags]
internal enum FenceSteps
{
    None = 0,

    /// <summary>Throws if the guarded transaction has failed or ended.</summary>
    CheckGuard = 1 << 0,
    RefuseBeside = 1 << 1,
    WarnOfSqlBeside = 1 << 2,

    /// <summary>Asks the database whether the guarded transaction still exists, if its driver would not know.</summary>
    CheckWrite = 1 << 3,
    WarnOfManyHolders = 1 << 4,
    WarnOfUnguardedSql = 1 << 5,
    WarnOfOldEntities = 1 << 6,

    /// <summary>Leaves the tokens to the other context's transaction. No other holder can write before its commit records them.</summary>
    LeaveToWriter = 1 << 7,

    /// <summary>Checks the tokens again, without a transaction. A pause between that check and the command isn't covered.</summary>
    RecheckToken = 1 << 8,

    /// <summary>Makes the commit of the transaction depend on the locks.</summary>
    Depend = 1 << 9,

    /// <summary>Begins the transaction again if the database has ended it unnoticed.</summary>
    Reopen = 1 << 10,

    /// <summary>Records the tokens, unless the context has already done so.</summary>
    RecordToken = 1 << 11,

    /// <summary>Gives the command a transaction that holds the rows.</summary>
    BeginTransaction = 1 << 12,

    /// <summary>No code of the application runs before that transaction commits, so it gets the idle limit.</summary>
    LimitIdleTime = 1 << 13,

    /// <summary>The command may end that transaction itself, which is reported afterwards.</summary>
    WatchForCommit = 1 << 14,

    /// <summary>Checks the tokens and locks their rows now, because the commit might bypass EF Core.</summary>
    LockRow = 1 << 15,

    /// <summary>Reports a second commit under one lease, and a write after reads without a recorded token.</summary>
    NoteWrite = 1 << 16,

    /// <summary>The command may end the transaction, and so give up the rows.</summary>
    ForgetHeld = 1 << 17,

    /// <summary>The command may move the connection to another fence table, so the next one checks the tokens again.</summary>
    ForgetPlace = 1 << 18,

    /// <summary>Reports a second read under a reader's lock.</summary>
    NoteRead = 1 << 19,
}
