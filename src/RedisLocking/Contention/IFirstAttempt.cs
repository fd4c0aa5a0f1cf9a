using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Sends a coordinator's first acquire attempt with a script that does additional work.</summary>
internal interface IFirstAttempt
{
    /// <inheritdoc cref="ICallQueue.Send"/>
    void Send(BatchedCall call);
}
