namespace RedisLocking.Server.Events;

/// <summary>Receives the events of locks.</summary>
internal interface ILockObserver
{
    /// <summary>Handles an event. Events are delivered in order. The method must return quickly and must not throw.</summary>
    void Observe(LockEvent lockEvent);
}
