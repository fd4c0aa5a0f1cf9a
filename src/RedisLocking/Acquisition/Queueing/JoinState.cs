namespace RedisLocking.Acquisition;

/// <summary>Specifies whether the lease ID of a <see cref="QueueEntry"/> might have reached Redis.</summary>
internal enum JoinState : byte
{
    /// <summary>Redis might have the ID, so it must be removed when the last waiter leaves.</summary>
    Sent,

    /// <summary>Redis doesn't have the ID, because the call didn't run. The retry joins the queue with a new entry.</summary>
    NotSent,

    /// <summary>The retry is pending, and is probably waiting for Redis. If it runs after the last waiter has left, its result causes the removal.</summary>
    Retrying,
}
