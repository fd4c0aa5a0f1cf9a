using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Sends the first acquire attempt of a <see cref="LockCoordinator"/> in place of the store, so that additional work can run in the same script call.
/// </summary>
internal interface IFirstAttempt
{
    /// <inheritdoc cref="ICallQueue.Send"/>
    void Send(LockCoordinator call);
}
