namespace RedisLocking;

/// <summary>Specifies what happens to a request if the lock store is unavailable, so that it's unknown whether the lock is free.</summary>
public enum WhenUnavailable
{
    /// <summary>The request is rejected. An endpoint returns 503, and a MediatR request throws <see cref="LockUnavailableException"/>.</summary>
    Reject,

    /// <summary>
    /// The request runs without the lock or its fence, and a warning is logged. Use it only if a duplicate or a lost update is acceptable.
    /// </summary>
    Proceed,
}
