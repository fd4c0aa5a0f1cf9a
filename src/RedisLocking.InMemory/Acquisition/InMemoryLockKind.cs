namespace RedisLocking.Acquisition;

/// <summary>Specifies the kind of a lock.</summary>
internal enum InMemoryLockKind
{
    Mutex,
    ReadWrite,
    Semaphore,
    Election,
}

internal static class LockKindDescription
{
    /// <summary>Returns the kind with its article, for messages.</summary>
    public static string Describe(this InMemoryLockKind kind) => kind switch
    {
        InMemoryLockKind.Mutex => "a mutex",
        InMemoryLockKind.ReadWrite => "a reader-writer lock",
        InMemoryLockKind.Semaphore => "a semaphore",
        _ => "an election",
    };
}
