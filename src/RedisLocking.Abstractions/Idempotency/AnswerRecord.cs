namespace RedisLocking;

/// <summary>Represents the record that an <see cref="IAnswerStore"/> contains for an idempotency key.</summary>
/// <param name="Token">The fencing token of the latest request that has started.</param>
/// <param name="Request">A fingerprint of the request content.</param>
/// <param name="Answer">The stored response, or null if there is none.</param>
public sealed record AnswerRecord(FencingToken Token, ReadOnlyMemory<byte> Request, ReadOnlyMemory<byte>? Answer)
{
    /// <summary>Gets a value indicating whether the store has confirmed that no previous request had started when it created this record.</summary>
    internal bool IsNew { get; init; }

    /// <summary>Determines whether the record belongs to a request with this content.</summary>
    public bool IsOf(ReadOnlyMemory<byte> request) => Request.Span.SequenceEqual(request.Span);
}
