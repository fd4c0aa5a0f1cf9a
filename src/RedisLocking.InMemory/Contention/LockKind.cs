namespace RedisLocking.Contention;

/// <summary>Specifies the kind of a lock.</summary>
internal enum LockKind
{
    Mutex,
    ReadWrite,
    Semaphore,
    Election,
}

internal static class LockKindDescription
{
    /// <summary>Returns the kind with its article, for messages.</summary>
    public static string Describe(this LockKind kind) => kind switch
    {
        LockKind.Mutex => "a mutex",
        LockKind.ReadWrite => "a readers-writer lock",
        LockKind.Semaphore => "a semaphore",
        _ => "an election",
    };
}
