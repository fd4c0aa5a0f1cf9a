namespace RedisLocking.Scripting;

/// <summary>
/// Represents the reply to a call, or its failure. Frequent calls return a failure instead of throwing it, because thousands of them can fail each
/// second during an outage, and every async method would rethrow each exception.
/// </summary>
internal readonly struct CallResult<TReply>
{
    private readonly TReply? _reply;

    public CallResult(TReply reply) => _reply = reply;

    public CallResult(StoreFailure failure) => Failure = failure;

    public StoreFailure? Failure { get; }

    /// <summary>Returns the reply.</summary>
    /// <exception cref="StoreFailure">The call has failed.</exception>
    public TReply GetReply() => Failure is null ? _reply! : throw Failure;
}
