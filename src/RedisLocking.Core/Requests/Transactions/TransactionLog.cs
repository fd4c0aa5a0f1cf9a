using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Defines the log events about the transactions of a request. The IDs are stable, because alerts can depend on them.</summary>
internal static partial class TransactionLog
{
    [LoggerMessage(108, LogLevel.Error, "A callback that ran after the commit of {Request} has failed. The request is committed, and the callback is not retried")]
    public static partial void WorkAfterCommitFailed(this ILogger logger, string? request, Exception failure);

    [LoggerMessage(120, LogLevel.Warning,
        "{Request} failed to acquire its lock while {Transaction} still held the lock of a previous request. Unless the lock was merely busy, two "
        + "transactions have deadlocked. Send such requests in a consistent order, or declare all locks on the enclosing request "
        + "and set ShareHeld on the nested ones",
        EventName = "WaitedWithKeptLock")]
    public static partial void AcquireFailedWhileHoldingPreviousLock(ILogger logger, string request, string transaction);
}
