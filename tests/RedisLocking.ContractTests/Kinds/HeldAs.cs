namespace RedisLocking.ContractTests.Kinds;

/// <summary>Specifies how a lock is held.</summary>
public enum HeldAs
{
    Mutex,
    Reader,
    Writer,
    Permit,
}

public static class HeldAsExtensions
{
    /// <summary>Gets pairs of held and requested kinds, with the expected text of the error message.</summary>
    public static TheoryData<HeldAs, HeldAs, string> MismatchedKinds => new()
    {
        { HeldAs.Mutex, HeldAs.Reader, "is held as a mutex but was requested as a reader-writer lock" },
        { HeldAs.Mutex, HeldAs.Writer, "is held as a mutex but was requested as a reader-writer lock" },
        { HeldAs.Mutex, HeldAs.Permit, "is held as a mutex but was requested as a semaphore" },
        { HeldAs.Reader, HeldAs.Mutex, "is held as a reader-writer lock but was requested as a mutex" },
        { HeldAs.Writer, HeldAs.Permit, "is held as a reader-writer lock but was requested as a semaphore" },
        { HeldAs.Permit, HeldAs.Mutex, "is held as a semaphore but was requested as a mutex" },
        { HeldAs.Permit, HeldAs.Reader, "is held as a semaphore but was requested as a reader-writer lock" },
    };

    /// <summary>Returns a lock of the specified kind.</summary>
    public static IDistributedLock Lock(this ILockProvider locks, HeldAs kind, LockName name, LeaseOptions? options = null) => kind switch
    {
        HeldAs.Mutex => locks.Mutex(name, options),
        HeldAs.Reader => locks.ReadLock(name, options),
        HeldAs.Writer => locks.WriteLock(name, options),
        _ => locks.Semaphore(name, 1, options),
    };

    /// <summary>Returns a lock with the same name that conflicts with the specified kind.</summary>
    public static IDistributedLock ConflictingLock(this ILockProvider locks, HeldAs kind, LockName name, LeaseOptions? options = null) =>
        locks.Lock(kind == HeldAs.Reader ? HeldAs.Writer : kind, name, options);
}
