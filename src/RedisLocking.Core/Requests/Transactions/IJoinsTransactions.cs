namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Represents an <see cref="IFencedTransaction"/> that can be part of an application-managed transaction.</summary>
internal interface IJoinsTransactions
{
    /// <summary>Gets a value indicating whether the transaction has joined one that the application commits later.</summary>
    bool IsJoined { get; }
}
