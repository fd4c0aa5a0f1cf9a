namespace RedisLocking.Scripting;

/// <summary>Sends calls of one kind, in batches if possible.</summary>
internal interface ICallQueue
{
    /// <summary>Sends a call. One of its callbacks receives the result, either on another thread or before this method returns.</summary>
    void Send(BatchedCall call);

    /// <summary>Returns the time at which the call was last passed to <see cref="Send"/>. The call was sent at that time or later.</summary>
    TimeSpan SentAt(BatchedCall call);
}
