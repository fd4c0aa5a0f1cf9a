using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>What is logged about the transactions of a request, in the category of its adapter. The ids are stable, because alerts may use them.</summary>
internal static partial class TransactionLog
{
    [LoggerMessage(100, LogLevel.Warning,
        "The lock of {Request} is released while {Transaction} is still open, so the next holder may not see its writes. Take the lock outside "
        + "of the transaction, or call AddFence<TContext>() or set GuardOwnTransactions, which keeps it until the commit")]
    public static partial void LockEndsBeforeCommit(ILogger logger, string request, string transaction);

    [LoggerMessage(108, LogLevel.Error, "Work that waited for a commit has failed. The request is committed, and the work is not repeated")]
    public static partial void WorkAfterCommitFailed(this ILogger logger, Exception failure);

    [LoggerMessage(120, LogLevel.Warning,
        "{Request} has waited in vain for its lock, while {Transaction} kept the lock of an earlier request. If its lock was not merely busy, two "
        + "transactions have waited for each other. Send such requests in one order, or name all locks on the request around them")]
    public static partial void WaitedWithKeptLock(ILogger logger, string request, string transaction);
}
