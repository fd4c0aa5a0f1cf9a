namespace RedisLocking.Diagnostics;

/// <summary>The values of <see cref="LockTags.Kind"/>.</summary>
internal static class LockKinds
{
    public const string Mutex = "mutex";
    public const string Read = "read";
    public const string Write = "write";
    public const string Semaphore = "semaphore";
    public const string Election = "election";
    public const string Session = "session";

    /// <summary>The kind of the health check's lock. Measurements with it are dropped.</summary>
    public const string Unmeasured = "unmeasured";

    public static readonly string[] All = [Mutex, Read, Write, Semaphore, Election, Session];
}
