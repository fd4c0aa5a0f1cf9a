using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Service;

/// <summary>Represents the outcome of one acquire request.</summary>
internal closed record AcquireResult
{
    public sealed record Acquired(AcquiredLease Lease) : AcquireResult;

    /// <summary>Another caller held the lock for the entire wait of the request.</summary>
    public sealed record Held : AcquireResult;

    /// <summary>The service reports that a request with the same idempotency key is in progress.</summary>
    public sealed record InProgress : AcquireResult;

    /// <summary>The request had no conclusive result, so a request with a new idempotency key is needed.</summary>
    /// <param name="Failure">The exception to throw if there is no time for another request.</param>
    public sealed record Inconclusive(Exception Failure) : AcquireResult;
}
