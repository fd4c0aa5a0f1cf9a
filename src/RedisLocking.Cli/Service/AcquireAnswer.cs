using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Service;

/// <summary>The outcome of one request for a lock.</summary>
internal abstract record AcquireAnswer
{
    public sealed record Granted(GrantedLease Lease) : AcquireAnswer;

    /// <summary>Somebody else held the lock for the whole wait of the request.</summary>
    public sealed record Held : AcquireAnswer;

    /// <summary>The service has a record that a request with the same key has begun.</summary>
    public sealed record InProgress : AcquireAnswer;

    /// <summary>The request has decided nothing, and only one with a new key can.</summary>
    /// <param name="Failure">What to report if there is no time for another request.</param>
    public sealed record Undecided(Exception Failure) : AcquireAnswer;
}
