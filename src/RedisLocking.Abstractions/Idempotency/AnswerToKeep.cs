namespace RedisLocking;

/// <summary>Represents a response to store in an <see cref="IAnswerStore"/>.</summary>
/// <param name="Name">The name of the record.</param>
/// <param name="Token">The fencing token of the request that produced the response.</param>
/// <param name="Request">A fingerprint of the request content.</param>
/// <param name="Answer">The serialized response. Its format is specific to the adapter that wrote it.</param>
/// <param name="KeepFor">The time for which the response is retained.</param>
public sealed record AnswerToKeep(LockName Name, FencingToken Token, ReadOnlyMemory<byte> Request, ReadOnlyMemory<byte> Answer, TimeSpan KeepFor);
