using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Specifies how a request is handled, based on the records of its idempotency key.</summary>
internal closed record Verdict
{
    /// <summary>The request runs and stores its response in the specified record.</summary>
    /// <param name="Record">The record for the response.</param>
    /// <param name="IsRetry">Whether a previous request with the key might have started.</param>
    /// <param name="Mark">The row that the request adds to its first commit, or null if it has none.</param>
    public sealed record Run(RecordAddress Record, bool IsRetry, CommitMark? Mark = null) : Verdict;

    /// <summary>The request doesn't run, because another request has used its key.</summary>
    public closed record Duplicate : Verdict;

    /// <summary>A previous request stored the specified response.</summary>
    public sealed record Replay(StoredResponse Response) : Duplicate;

    /// <summary>Another request with the key is running.</summary>
    /// <param name="Holder">The fencing token of the request that this one waited for, or null if it's unknown.</param>
    public sealed record Busy(FencingToken? Holder = null) : Duplicate;

    /// <summary>The key was already used for a request with different content.</summary>
    public sealed record Reused : Duplicate;

    /// <summary>The stored response belongs to a request with the same content, but with different <see cref="CallerTraits"/>.</summary>
    public sealed record OtherCaller : Duplicate;
}
