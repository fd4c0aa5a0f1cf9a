namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>An <see cref="IFencedTransaction"/> that may be a part of a transaction of the application.</summary>
internal interface IJoinsTransactions
{
    /// <summary>Whether the application commits later.</summary>
    bool IsJoined { get; }
}
