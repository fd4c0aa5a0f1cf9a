namespace RedisLocking;

/// <summary>Specifies what happens to a running request if its lease is lost.</summary>
public enum WhenLost
{
    /// <summary><see cref="ILockLease.Lost"/> is canceled, and the handler decides whether to continue.</summary>
    Signal,

    /// <summary>The request is aborted. An endpoint's connection is closed, and a MediatR request throws <see cref="LockLostException"/>.</summary>
    Abort,
}
