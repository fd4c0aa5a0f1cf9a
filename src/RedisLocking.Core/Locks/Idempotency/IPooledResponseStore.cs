namespace RedisLocking.Core.Locks.Idempotency;

/// <summary>Represents an <see cref="IAnswerStore"/> that takes its database connections from the same pool as the application.</summary>
internal interface IPooledResponseStore
{
    /// <summary>Logs a warning, at most once, if a request still holds a connection after its endpoint has run.</summary>
    void WarnIfConnectionIsHeld(IServiceProvider requestServices, string route);
}
