using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Sends the first attempt of a coordinator, with a script that does more than take the lock.</summary>
internal interface IFirstAttempt
{
    /// <inheritdoc cref="ICallQueue.Send"/>
    void Send(BatchedCall call);
}
