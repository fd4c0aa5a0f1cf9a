namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Specifies a step of a handler, in the order of execution. Only a payment reaches the two steps around the charge.</summary>
public enum StopPoint
{
    AfterLock,
    AfterRead,
    BeforeCharge,
    AfterCharge,
    BeforeCommit,
    AfterCommit,
}
