namespace RedisLocking.Optimistic;

/// <summary>Provides an extension method that starts a transaction.</summary>
public static class TransactionExtensions
{
    /// <summary>
    /// Starts a transaction: <c>store.Txn().If(…).Then(…).Else(…).CommitAsync()</c>. Each part can occur once, in this
    /// order. The transaction is executed as one atomic step. In a Redis Cluster, all keys must share a hash slot.
    /// </summary>
    public static Txn Txn(this IVersionedStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        return new Txn(store);
    }
}

/// <summary>Represents an empty transaction.</summary>
public sealed class Txn
{
    private readonly IVersionedStore _store;

    internal Txn(IVersionedStore store) => _store = store;

    /// <summary>
    /// Adds conditions. If all of them are met, the <c>Then</c> operations are executed; otherwise, the <c>Else</c> operations are
    /// executed.
    /// </summary>
    public TxnIf If(params IReadOnlyList<Comparison> comparisons) => new(_store, comparisons);

    /// <summary>Adds operations without conditions.</summary>
    public TxnElse Then(params IReadOnlyList<IOp> operations) => new(_store, new TransactionParts([], operations, []));
}

/// <summary>Represents a transaction with conditions.</summary>
public sealed class TxnIf
{
    private readonly IVersionedStore _store;
    private readonly IReadOnlyList<Comparison> _comparisons;

    internal TxnIf(IVersionedStore store, IReadOnlyList<Comparison> comparisons)
    {
        _store = store;
        _comparisons = comparisons;
    }

    /// <summary>Adds operations that are executed if all conditions are met.</summary>
    public TxnThen Then(params IReadOnlyList<IOp> operations) => new(_store, _comparisons, operations);

    /// <summary>Adds operations that are executed if a condition is not met.</summary>
    public TxnElse Else(params IReadOnlyList<IOp> operations) => new(_store, new TransactionParts(_comparisons, [], operations));

    /// <summary>Atomically evaluates the conditions without changing anything.</summary>
    /// <inheritdoc cref="TxnElse.CommitAsync"/>
    public ValueTask<TransactionResult> CommitAsync(CancellationToken cancellationToken = default) => Else([]).CommitAsync(cancellationToken);
}

/// <summary>Represents a transaction with conditions and the operations to execute if they are met.</summary>
public sealed class TxnThen
{
    private readonly IVersionedStore _store;
    private readonly IReadOnlyList<Comparison> _comparisons;
    private readonly IReadOnlyList<IOp> _then;

    internal TxnThen(IVersionedStore store, IReadOnlyList<Comparison> comparisons, IReadOnlyList<IOp> then)
    {
        _store = store;
        _comparisons = comparisons;
        _then = then;
    }

    /// <summary>Adds operations that are executed if a condition is not met.</summary>
    public TxnElse Else(params IReadOnlyList<IOp> operations) => new(_store, new TransactionParts(_comparisons, _then, operations));

    /// <inheritdoc cref="TxnElse.CommitAsync"/>
    public ValueTask<TransactionResult> CommitAsync(CancellationToken cancellationToken = default) => Else([]).CommitAsync(cancellationToken);
}

/// <summary>Represents a complete transaction.</summary>
public sealed class TxnElse
{
    private readonly IVersionedStore _store;
    private readonly TransactionParts _parts;

    internal TxnElse(IVersionedStore store, TransactionParts parts)
    {
        _store = store;
        _parts = parts;
    }

    /// <summary>Executes the transaction.</summary>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <returns>The branch that was executed and the result of each operation. Unmet conditions don't cause an exception.</returns>
    /// <exception cref="VersionConflictException">
    /// The version in a value to put doesn't match the version of its entry. Nothing was changed.
    /// </exception>
    /// <exception cref="SequenceExhaustedException">A sequence has fewer numbers left than the transaction requests. Nothing was changed.</exception>
    /// <exception cref="SequenceRangeException">A specified range differs from the stored range of the sequence. Nothing was changed.</exception>
    /// <exception cref="LockLostException">A put binds its entry to a lease or session that is no longer valid. Nothing was changed.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">
    /// There are more than 1,000 operations, a value is larger than 1 MB, an operation occurs twice, or keys are in
    /// different hash slots of a Cluster.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// A greater-than or less-than comparison was applied to a value of a different type. Nothing was changed.
    /// </exception>
    public async ValueTask<TransactionResult> CommitAsync(CancellationToken cancellationToken = default)
    {
        _parts.ThrowIfDuplicated();
        var reply = await _store.ExecuteAsync(_parts.ToRequest(_store.SerializerOptions), cancellationToken).ConfigureAwait(false);
        return _parts.CreateResult(reply, _store.SerializerOptions, results: []);
    }
}
