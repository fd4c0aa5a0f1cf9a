using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>
/// Represents a store of small, shared, versioned values that uses optimistic concurrency: you read a value, compute a new one, and write
/// it only if the version hasn't changed. Callers never wait for each other. Use it for counters, balances, configuration and documents of
/// up to 1 MB. It isn't a replacement for a database.
/// </summary>
/// <remarks>
/// Applications use the extension methods: <see cref="VersionedStoreExtensions"/> for single values and batches,
/// <see cref="TransactionExtensions.Txn"/> for conditional transactions, <see cref="StmExtensions"/> for code that is retried after a
/// conflict, <see cref="VersionGroupExtensions.Group"/> for a version that multiple values share, <see cref="ListingExtensions"/> to find
/// entries, and <see cref="HistoryExtensions"/> to read their previous states.
/// </remarks>
public interface IVersionedStore
{
    /// <summary>
    /// Gets the options for serializing values as JSON. To use a source-generated context, add it to the
    /// <see cref="JsonSerializerOptions.TypeInfoResolverChain"/> in the store's options.
    /// </summary>
    JsonSerializerOptions SerializerOptions { get; }

    /// <summary>Gets the time provider that is used for delays between attempts.</summary>
    TimeProvider TimeProvider { get; }

    /// <summary>Gets the history of the store, which is disabled until <see cref="IStoreHistory.EnableAsync"/> is called.</summary>
    IStoreHistory History { get; }

    /// <summary>Atomically evaluates the comparisons of a transaction and executes one of its two lists of operations.</summary>
    /// <param name="request">The comparisons and the operations.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that is checked before the request is sent. It doesn't cancel a request that was already sent.
    /// </param>
    /// <returns>The list that was executed, and the result of each operation.</returns>
    /// <exception cref="VersionConflictException">
    /// An entry does not have the version in <see cref="Operation.ExpectedVersion"/>. Nothing was changed.
    /// </exception>
    /// <exception cref="SequenceExhaustedException">A sequence has too few numbers left. Nothing was changed.</exception>
    /// <exception cref="SequenceRangeException">A specified range differs from the stored range of the sequence. Nothing was changed.</exception>
    /// <exception cref="LockLostException">A put binds its entry to a lease or session that is no longer valid. Nothing was changed.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">Two keys are in different hash slots of a Redis Cluster. The message identifies them.</exception>
    /// <exception cref="InvalidOperationException">A greater-than or less-than comparison was applied to a value of a different type.</exception>
    ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default);

    /// <summary>Reads a page of the entries of a range, and counts them.</summary>
    /// <param name="request">The range and the page.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The range is in multiple hash slots of a Redis Cluster.</exception>
    ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default);

    /// <summary>Returns a sequence of integers that starts at <see cref="SequenceOptions.Minimum"/> and issues each number once.</summary>
    /// <param name="name">The name: 1 to 1,024 bytes of UTF-8. An entry may have the same name.</param>
    /// <param name="options">
    /// The range, which must be the same in every process. If null, the range that <see cref="ISequence.SetRangeAsync"/> stored is used. If
    /// no range is stored, the sequence starts at 1 and is effectively unbounded.
    /// </param>
    ISequence Sequence(string name, SequenceOptions? options = null);
}
