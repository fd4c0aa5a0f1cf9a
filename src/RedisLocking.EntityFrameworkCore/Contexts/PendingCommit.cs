using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Represents work that completed requests have left in a context. It's pending until it's saved and its transaction has ended.</summary>
internal sealed class PendingCommit
{
    private volatile OuterTransaction? _transaction;
    private volatile DeferredLeaseSet? _transactionScope;
    private volatile bool _isSaved;

    public bool IsPending => !_isSaved || _transaction is { IsOpen: true } || _transactionScope is { HasEnded: false };

    /// <summary>Returns an instance for work that only waits for a transaction, or for the current <c>TransactionScope</c>.</summary>
    public static PendingCommit ForTransaction(OuterTransaction? transaction)
    {
        var commit = new PendingCommit();
        commit.OnSaved(transaction);
        return commit;
    }

    /// <summary>Determines whether both instances are certain to complete together.</summary>
    public bool IsSameAs(PendingCommit other) =>
        this == other || (_isSaved && other._isSaved && _transaction == other._transaction && _transactionScope == other._transactionScope);

    /// <summary>Reports that the changes were saved or discarded.</summary>
    /// <param name="transaction">The latest transaction of the context, or null.</param>
    public void OnSaved(OuterTransaction? transaction)
    {
        _transaction = transaction;
        _transactionScope = ApplicationTransactions.DeferredByScope;
        _isSaved = true;
    }
}
