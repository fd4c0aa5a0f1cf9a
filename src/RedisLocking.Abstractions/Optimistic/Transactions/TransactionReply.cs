namespace RedisLocking.Optimistic;

/// <summary>Represents the result of a transaction, as a store returns it.</summary>
/// <param name="Succeeded">True if <see cref="TransactionRequest.Then"/> was executed. False if <see cref="TransactionRequest.Else"/> was executed.</param>
/// <param name="Revision">
/// The revision of the store after the transaction. If the transaction changed an entry, this is its own revision. 0 if
/// nothing was ever written.
/// </param>
/// <param name="Replies">The results of the operations, in their order.</param>
public sealed record TransactionReply(bool Succeeded, long Revision, IReadOnlyList<OperationReply> Replies);

/// <summary>Represents the result of an operation.</summary>
/// <param name="Entry">For a get, the entry, or null if it does not exist. For a put, the new entry.</param>
/// <param name="DeletedVersion">For a delete, the version of the deleted entry, or 0 if it did not exist.</param>
/// <param name="GroupVersion">For a group, its version, or 0 if it has no members.</param>
/// <param name="Transaction">For a nested transaction, its result.</param>
public sealed record OperationReply(StoredEntry? Entry = null, long DeletedVersion = 0, long GroupVersion = 0, TransactionReply? Transaction = null)
{
    /// <summary>Gets the key of the group member that was changed last, or null if it's unknown or the operation doesn't read a group.</summary>
    public string? ChangedMember { get; init; }

    /// <summary>Gets the first number that a sequence operation allocated, or the next number if it allocated none.</summary>
    public long NextNumber { get; init; }

    /// <summary>Gets the range of the sequence for a sequence operation, or null if the store doesn't return it.</summary>
    public SequenceOptions? Range { get; init; }
}
