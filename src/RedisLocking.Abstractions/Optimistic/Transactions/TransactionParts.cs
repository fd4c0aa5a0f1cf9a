using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>Represents the conditions and operations of a transaction, as the application specified them.</summary>
internal sealed class TransactionParts
{
    public TransactionParts(IReadOnlyList<Comparison> comparisons, IReadOnlyList<IOp> then, IReadOnlyList<IOp> otherwise)
    {
        ArgumentNullException.ThrowIfNull(comparisons);
        ArgumentNullException.ThrowIfNull(then);
        Comparisons = comparisons;
        Then = then;
        Else = otherwise;
    }

    public IReadOnlyList<Comparison> Comparisons { get; }

    public IReadOnlyList<IOp> Then { get; }

    public IReadOnlyList<IOp> Else { get; }

    public TransactionRequest ToRequest(JsonSerializerOptions options)
    {
        var needsSerialization = Comparisons.Any(comparison => comparison.NeedsSerialization);
        return new TransactionRequest(
            needsSerialization ? [.. Comparisons.Select(comparison => comparison.Serialize(options))] : Comparisons,
            [.. Then.Select(op => op.ToOperation(options))],
            [.. Else.Select(op => op.ToOperation(options))]);
    }

    /// <summary>Converts a reply to a result.</summary>
    /// <param name="reply">The reply of the store.</param>
    /// <param name="options">The options for deserializing values.</param>
    /// <param name="results">Receives the result of each executed operation. Nested transactions share the dictionary of the outermost one.</param>
    public TransactionResult CreateResult(TransactionReply reply, JsonSerializerOptions options, Dictionary<IOp, object?> results)
    {
        var executed = reply.Succeeded ? Then : Else;
        for (var index = 0; index < executed.Count; index++)
            executed[index].AddResults(reply.Replies[index], options, results);
        return new TransactionResult(reply.Succeeded, reply.Revision, results);
    }

    /// <summary>Throws if an operation object occurs twice, because results are looked up by the operation object.</summary>
    /// <exception cref="ArgumentException">An operation occurs twice.</exception>
    public void ThrowIfDuplicated(HashSet<IOp>? seen = null)
    {
        seen ??= [];
        foreach (var op in Then.Concat(Else))
        {
            if (!seen.Add(op))
                throw new ArgumentException("The same operation occurs twice in a transaction. Create a separate operation for each use.", nameof(Then));
            op.Nested?.ThrowIfDuplicated(seen);
        }
    }
}
