namespace RedisLocking.Server.Events;

/// <summary>
/// Receives each event that a service instance reported, before it's merged with the polls. An <see cref="ILockObserver"/> doesn't receive an acquisition
/// message if a poll or a release has already revealed the lease, although only that message contains the wait time.
/// </summary>
internal interface ILockMessageObserver
{
    /// <summary>Handles an event. Events are delivered concurrently and in any order. The method must return quickly and must not throw.</summary>
    void Observe(LockEvent lockEvent);
}
