namespace RedisLocking.Tests.DetachedLeases;

/// <summary>Creates a lock of each kind from a string that can be used as theory data.</summary>
internal static class LockKindData
{
    public static TheoryData<string> AllKinds => ["mutex", "reader", "writer", "permit"];

    public static IDistributedLock CreateLock(this ILockProvider locks, string kind, LockName name, LeaseOptions? options = null) => kind switch
    {
        "mutex" => locks.Mutex(name, options),
        "reader" => locks.ReadLock(name, options),
        "writer" => locks.WriteLock(name, options),
        "permit" => locks.Semaphore(name, 1, options),
        _ => throw new ArgumentException($"{kind} is not a valid lock kind.", nameof(kind)),
    };

    /// <summary>Returns a lock with the same name that conflicts with the specified kind.</summary>
    public static IDistributedLock CreateConflictingLock(this ILockProvider locks, string kind, LockName name) =>
        locks.CreateLock(kind == "reader" ? "writer" : kind, name);
}
