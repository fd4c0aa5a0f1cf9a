using System.Transactions;
using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>
/// Defers work until the fenced transaction of the current async flow has committed. Without a transaction, the work runs immediately. In an
/// application-managed transaction, the call throws.
/// </summary>
internal sealed class AfterCommit(ILoggerFactory? loggers = null) : IAfterCommit
{
    private readonly ILogger? _logger = loggers?.CreateLogger("RedisLocking.AfterCommit");

    public Task RunAsync(Func<Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        var transaction = RunningRequest.CurrentTransaction;
        if (IsInApplicationManagedTransaction(transaction))
        {
            throw new InvalidOperationException(
                $"{nameof(IAfterCommit)} cannot wait for an application-managed transaction. "
                + "Run the work after that commit, or let [Fenced] begin the transaction.");
        }

        if (transaction is null)
            return work();

        var requestName = RunningRequest.Innermost?.Name;
        return transaction.AfterCommitCallbacks.AddAsync(() => RunOrLogAsync(work, requestName));
    }

    private static bool IsInApplicationManagedTransaction(OpenTransaction? fencedTransaction)
    {
        if (fencedTransaction is not null)
            return fencedTransaction.IsJoined;

        return IsInTransactionScope() || RunningRequest.InnermostTransactions is { IsAnyOpen: true };
    }

    // Transaction.Current throws in a scope that is completed but not yet disposed. Such a scope hasn't committed yet, so it's treated as open.
    private static bool IsInTransactionScope()
    {
        try
        {
            return Transaction.Current is not null;
        }
        catch (InvalidOperationException)
        {
            return true;
        }
    }

    // The request has already committed, so a failure of the callback must not be reported to its caller.
    private async Task RunOrLogAsync(Func<Task> work, string? requestName)
    {
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _logger?.WorkAfterCommitFailed(requestName, failure);
        }
    }
}
