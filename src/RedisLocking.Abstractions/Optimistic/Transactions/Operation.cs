using System.Diagnostics.CodeAnalysis;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Specifies the kind of an operation.</summary>
public enum OperationKind
{
    /// <summary>Reads an entry.</summary>
    Get,

    /// <summary>Writes an entry.</summary>
    Put,

    /// <summary>Deletes an entry.</summary>
    Delete,

    /// <summary>Reads the version of a group. The key is the name of the group.</summary>
    GetGroup,

    /// <summary>Executes a nested transaction in the same step.</summary>
    Transaction,

    /// <summary>Allocates the next numbers of a sequence. The key is the name of the sequence.</summary>
    Next,
}

/// <summary>
/// Represents an operation that a store can execute. Each operation sees the writes of the preceding operations. Applications use
/// <see cref="Op"/> instead.
/// </summary>
public sealed class Operation
{
    private Operation(
        OperationKind kind,
        string key,
        ReadOnlyMemory<byte> value = default,
        TransactionRequest? transaction = null,
        long? expectedVersion = null,
        Lifetime? lifetime = null)
    {
        Kind = kind;
        Key = key;
        Value = value;
        Transaction = transaction;
        ExpectedVersion = expectedVersion;
        Lifetime = lifetime;
    }

    /// <summary>Gets the kind of the operation.</summary>
    public OperationKind Kind { get; }

    /// <summary>Gets the key of the entry, or the name of the group or the sequence. Empty for a transaction.</summary>
    public string Key { get; }

    /// <summary>Gets the value that a put writes.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>
    /// Gets the version that the entry must have for a put, either before the transaction or at this point in it. A value of 0 means that
    /// the entry must not exist, and null allows any state. If the version differs, the transaction changes nothing and the store throws
    /// <see cref="VersionConflictException"/>.
    /// </summary>
    public long? ExpectedVersion { get; }

    /// <summary>Gets the lifetime of the entry that a put writes, or null if the entry exists until it's deleted.</summary>
    public Lifetime? Lifetime { get; }

    /// <summary>Gets the nested transaction, or null.</summary>
    public TransactionRequest? Transaction { get; }

    /// <summary>Gets the count of numbers to allocate from a sequence. A value of 0 reads the next number without allocating it.</summary>
    public int Count { get; private init; }

    /// <summary>Gets the range of the sequence if the caller specified one; otherwise, null.</summary>
    public SequenceOptions? Range { get; private init; }

    /// <summary>Reads an entry.</summary>
    [SuppressMessage("Naming", "CA1716", Justification = "Get is the usual name.")]
    public static Operation Get(string key) => new(OperationKind.Get, EntryKey.Validate(key));

    /// <summary>Writes an entry.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value as UTF-8 JSON, up to 1 MB.</param>
    public static Operation Put(string key, ReadOnlyMemory<byte> value) => Put(key, value, expectedVersion: null);

    /// <summary>Writes an entry that must have a certain version.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value as UTF-8 JSON, up to 1 MB.</param>
    /// <param name="expectedVersion">See <see cref="ExpectedVersion"/>.</param>
    public static Operation Put(string key, ReadOnlyMemory<byte> value, long? expectedVersion) => Put(key, value, expectedVersion, lifetime: null);

    /// <summary>Writes an entry that expires automatically.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value as UTF-8 JSON, up to 1 MB.</param>
    /// <param name="expectedVersion">See <see cref="ExpectedVersion"/>.</param>
    /// <param name="lifetime">See <see cref="Lifetime"/>.</param>
    public static Operation Put(string key, ReadOnlyMemory<byte> value, long? expectedVersion, Lifetime? lifetime)
    {
        if (value.IsEmpty)
            throw new ArgumentException($"The value of '{Printable.Escape(key)}' is empty; it must be JSON.", nameof(value));
        JsonValues.ThrowIfTooLarge(key, value.Length);
        if (expectedVersion is < 0 or > StoreLimits.MaxNumber)
        {
            throw new ArgumentOutOfRangeException(
                nameof(expectedVersion),
                expectedVersion,
                "The expected version must be the version of an entry that was read, or 0 if the entry must not exist.");
        }

        return new(OperationKind.Put, EntryKey.Validate(key), value, expectedVersion: expectedVersion, lifetime: lifetime);
    }

    /// <summary>Deletes an entry.</summary>
    public static Operation Delete(string key) => new(OperationKind.Delete, EntryKey.Validate(key));

    /// <summary>Reads the version of a group.</summary>
    public static Operation GetGroup(string name) => new(OperationKind.GetGroup, VersionGroup.ValidateName(name));

    /// <summary>Allocates the next numbers of a sequence, if the whole transaction is executed.</summary>
    /// <param name="sequence">The name of the sequence.</param>
    /// <param name="count">The count of numbers to allocate, or 0 to read the next number without allocating it.</param>
    /// <param name="range">The range of the sequence. See <see cref="IVersionedStore.Sequence"/>.</param>
    public static Operation Next(string sequence, int count = 1, SequenceOptions? range = null)
    {
        EntryKey.Validate(sequence, "sequence name", nameof(sequence));
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        SequenceSteps.ThrowIfMoreThanRange(range ?? SequenceOptions.Unbounded, sequence, Math.Max(count, 1));
        return new(OperationKind.Next, sequence) { Count = count, Range = range };
    }

    /// <summary>Executes a nested transaction.</summary>
    public static Operation Nested(TransactionRequest transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return new(OperationKind.Transaction, "", transaction: transaction);
    }
}
