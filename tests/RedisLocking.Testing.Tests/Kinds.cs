namespace RedisLocking.Testing.Tests;

/// <summary>Specifies a kind of lock. Each lock is named "order:42" or includes a lock with that name.</summary>
public enum Kind
{
    Mutex,
    Reader,
    Writer,
    Semaphore,
    MultiLock,
}

internal static class Kinds
{
    public static TheoryData<Kind> All => [.. Enum.GetValues<Kind>()];

    public static IDistributedLock CreateOrderLock(this ILockProvider locks, Kind kind) => kind switch
    {
        Kind.Mutex => locks.Mutex("order:42"),
        Kind.Reader => locks.ReadLock("order:42"),
        Kind.Writer => locks.WriteLock("order:42"),
        Kind.Semaphore => locks.Semaphore("order:42", permits: 3),
        _ => locks.AllOf("order:1", "order:42"),
    };
}
