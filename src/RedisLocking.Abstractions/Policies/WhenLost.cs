namespace RedisLocking;

/// <summary>Specifies what happens to a running request if its lease is lost.</summary>
public enum WhenLost
{
    /// <summary><see cref="ILockLease.Lost"/> is canceled, and the handler decides whether to continue.</summary>
    /// <remarks>The cancellation token of a message handler is also canceled.</remarks>
    Signal,

    /// <summary>The request is aborted. An endpoint's connection is closed, and a MediatR request throws <see cref="LockLostException"/>.</summary>
    /// <remarks>Don't use it for a handler that calls another system, such as a payment provider, because it can cancel the save after that call.</remarks>
    Abort,
}
