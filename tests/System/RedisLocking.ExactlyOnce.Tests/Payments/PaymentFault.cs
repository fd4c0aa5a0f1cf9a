namespace RedisLocking.ExactlyOnce.Tests.Payments;

public enum PaymentFault
{
    Killed,

    /// <summary>The instance is paused until its lock has expired and the other instance has completed a retry.</summary>
    Paused,

    /// <summary>The lock is deleted. The request continues after the instance has detected the loss, and before any retry.</summary>
    LockDeleted,

    /// <summary>The lock is deleted, and the other instance completes a retry before the request continues.</summary>
    LockDeletedAndRetried,

    /// <summary>The client's connection is closed, so the client never receives the response.</summary>
    ResponseDropped,
}
