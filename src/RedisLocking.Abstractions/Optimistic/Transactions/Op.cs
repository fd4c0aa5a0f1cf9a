using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>Creates the operations of a transaction. Keep the returned object to get its result: <c>result.Of(get)</c>.</summary>
public static class Op
{
    /// <summary>Reads an entry. The result is null if it does not exist.</summary>
    [SuppressMessage("Naming", "CA1716", Justification = "Get is the usual name.")]
    public static Op<Entry<T>?> Get<T>(string key) => new(
        _ => Operation.Get(key), (reply, options) => JsonValues.ReadOrNull<T>(reply.Entry, options));

    /// <summary>
    /// Writes an entry. If the value's type has a property with <see cref="VersionAttribute"/>, the entry must still have the version in
    /// that property (where 0 means that the entry must not exist), as with <c>PutAsync</c>. Otherwise any existing entry is overwritten,
    /// and only the conditions of the transaction apply.
    /// </summary>
    public static Op<Entry<T>> Put<T>(string key, T value) => CreatePut(key, value, lifetime: null);

    /// <summary>Writes an entry like <see cref="Put{T}(string, T)"/>, with a lifetime after which the entry expires automatically.</summary>
    public static Op<Entry<T>> Put<T>(string key, T value, Lifetime lifetime)
    {
        ArgumentNullException.ThrowIfNull(lifetime);
        return CreatePut(key, value, lifetime);
    }

    /// <summary>Deletes an entry. The result indicates whether it existed.</summary>
    public static Op<bool> Delete(string key) => new(_ => Operation.Delete(key), static (reply, _) => reply.DeletedVersion != 0);

    /// <summary>Reads the version of a group. The result is 0 if the group has no members.</summary>
    public static Op<long> GroupVersion(string name) => new(_ => Operation.GetGroup(name), static (reply, _) => reply.GroupVersion);

    /// <summary>
    /// Allocates the next numbers of a sequence atomically with the changes of the transaction. If nothing is changed, no number is
    /// allocated. To use a number in a key or value of the same transaction, see <see cref="StmTransaction.NextAsync"/>.
    /// </summary>
    /// <param name="sequence">The name of the sequence. In a Redis Cluster, the entries must use this name as their hash tag.</param>
    /// <param name="count">The count of numbers to allocate.</param>
    /// <param name="range">The range of the sequence. See <see cref="IVersionedStore.Sequence"/>.</param>
    [SuppressMessage("Naming", "CA1716", Justification = "Next is the usual name.")]
    public static Op<SequenceRange> Next(string sequence, int count = 1, SequenceOptions? range = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        var requestedRange = range ?? SequenceOptions.Unbounded;
        return new(
            createOperation: _ => Operation.Next(sequence, count, range),
            readResult: (reply, _) => new SequenceRange(reply.NextNumber, count, reply.Range ?? requestedRange));
    }

    /// <summary>Executes a nested transaction as part of the same atomic step. It sees the writes of the preceding operations.</summary>
    /// <param name="comparisons">The conditions.</param>
    /// <param name="then">The operations to execute if all conditions are met.</param>
    /// <param name="otherwise">The operations to execute if a condition isn't met, or null for none.</param>
    [SuppressMessage("Naming", "CA1716", Justification = "Txn and its parts have the usual names.")]
    public static Op<TransactionResult> Txn(IReadOnlyList<Comparison> comparisons, IReadOnlyList<IOp> then, IReadOnlyList<IOp>? otherwise = null)
    {
        var parts = new TransactionParts(comparisons, then, otherwise ?? []);
        return new(parts);
    }

    private static Op<Entry<T>> CreatePut<T>(string key, T value, Lifetime? lifetime)
    {
        return new(CreateOperation, (reply, options) => JsonValues.ToEntry(reply.Entry!, value, options));

        Operation CreateOperation(JsonSerializerOptions options)
        {
            var json = JsonValues.Write(key, value, options);
            var expectedVersion = JsonValues.GetExpected(value, options)?.ExactVersion;
            return Operation.Put(key, json, expectedVersion, lifetime);
        }
    }
}

/// <summary>Represents an operation with any type of result. <see cref="Op"/> creates it.</summary>
[SuppressMessage("Naming", "CA1715", Justification = "Op is the usual short form.")]
public interface IOp
{
    /// <summary>Gets the nested transaction, if this operation executes one.</summary>
    internal TransactionParts? Nested { get; }

    /// <summary>Converts this to an operation that a store can execute.</summary>
    internal Operation ToOperation(JsonSerializerOptions options);

    /// <summary>Adds the results of this operation and of its nested operations to <paramref name="results"/>.</summary>
    internal void AddResults(OperationReply reply, JsonSerializerOptions options, Dictionary<IOp, object?> results);
}

/// <summary>Represents an operation with a result of type <typeparamref name="TResult"/>. <see cref="Op"/> creates it.</summary>
/// <typeparam name="TResult">The type of the result.</typeparam>
public sealed class Op<TResult> : IOp
{
    private readonly Func<JsonSerializerOptions, Operation> _createOperation;
    private readonly Func<OperationReply, JsonSerializerOptions, TResult>? _readResult;
    private readonly TransactionParts? _nested;

    internal Op(Func<JsonSerializerOptions, Operation> createOperation, Func<OperationReply, JsonSerializerOptions, TResult> readResult)
    {
        _createOperation = createOperation;
        _readResult = readResult;
    }

    internal Op(TransactionParts nested)
    {
        _nested = nested;
        _createOperation = options => Operation.Nested(nested.ToRequest(options));
    }

    TransactionParts? IOp.Nested => _nested;

    Operation IOp.ToOperation(JsonSerializerOptions options) => _createOperation(options);

    void IOp.AddResults(OperationReply reply, JsonSerializerOptions options, Dictionary<IOp, object?> results)
    {
        object? result = _nested is null ? _readResult!(reply, options) : _nested.CreateResult(reply.Transaction!, options, results);
        results.Add(this, result);
    }
}
