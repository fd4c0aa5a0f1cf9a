namespace RedisLocking.Optimistic;

/// <summary>Represents the result of a transaction.</summary>
public sealed class TransactionResult
{
    private readonly Dictionary<IOp, object?> _results;

    internal TransactionResult(bool succeeded, long revision, Dictionary<IOp, object?> results)
    {
        Succeeded = succeeded;
        Revision = revision;
        _results = results;
    }

    /// <summary>
    /// Gets a value indicating whether all conditions were met. If true, the <c>Then</c> operations were executed; otherwise, the
    /// <c>Else</c> operations were executed.
    /// </summary>
    public bool Succeeded { get; }

    /// <summary>
    /// Gets the revision of the store after the transaction. If the transaction changed an entry, this is the revision that was assigned to the
    /// transaction.
    /// </summary>
    public long Revision { get; }

    /// <summary>
    /// Gets the result of an operation, which can be part of a nested transaction. The operation must belong to the branch that was
    /// executed.
    /// </summary>
    /// <exception cref="InvalidOperationException">The operation was not executed.</exception>
    public TResult Of<TResult>(Op<TResult> op)
    {
        ArgumentNullException.ThrowIfNull(op);
        return _results.TryGetValue(op, out var result)
            ? (TResult)result!
            : throw new InvalidOperationException("This operation was not executed, because it belongs to the other branch or to another transaction.");
    }
}
