namespace RedisLocking.ExactlyOnce.Shop;

public enum StopPoint
{
    AfterLock,
    AfterRead,
    BeforeCommit,
    AfterCommit,
}
