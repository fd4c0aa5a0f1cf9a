namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Specifies a step of a handler, in the order of execution. Only a payment reaches <see cref="AfterCharge"/>.</summary>
public enum StopPoint
{
    AfterLock,
    AfterRead,
    AfterCharge,
    BeforeCommit,
    AfterCommit,
}
