using System.Transactions;
using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Gives work to the fenced transaction of the current flow.</summary>
internal sealed class AfterCommit(ILoggerFactory? loggers = null) : IAfterCommit
{
    private readonly ILogger? _logger = loggers?.CreateLogger("RedisLocking.AfterCommit");

    public Task RunAsync(Func<Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        var transaction = RunningRequest.TransactionOfFlow;
        if (transaction?.IsJoined ?? (IsInScope() || RunningRequest.Innermost is { Transactions.IsAnyOpen: true }))
        {
            throw new InvalidOperationException(
                $"{nameof(IAfterCommit)} cannot wait for a transaction that the application has begun. "
                + "Run the work after that commit, or let [Fenced] begin the transaction.");
        }

        return transaction is null ? work() : transaction.LaterWork.AddAsync(() => RunOrLogAsync(work));
    }

    // A scope that is complete commits only when it is disposed. Until then it hides its transaction.
    private static bool IsInScope()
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

    // The request has committed, so its caller must not be told that it has failed.
    private async Task RunOrLogAsync(Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _logger?.WorkAfterCommitFailed(failure);
        }
    }
}
