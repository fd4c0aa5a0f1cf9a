namespace RedisLocking;

/// <summary>Specifies what happens to a request if the lock store is unavailable, so that it's unknown whether the lock is free.</summary>
public enum WhenUnavailable
{
    /// <summary>The request is rejected. An endpoint returns 503, and a MediatR request throws <see cref="LockUnavailableException"/>.</summary>
    Reject,

    /// <summary>The request runs without the lock, and a warning is logged. Use it if duplicate work is less harmful than an outage.</summary>
    Proceed,
}
