namespace RedisLocking.Diagnostics;

/// <summary>Defines the values of the <see cref="LockTags.Kind"/> tag.</summary>
internal static class LockKinds
{
    public const string Mutex = "mutex";
    public const string Read = "read";
    public const string Write = "write";
    public const string Semaphore = "semaphore";
    public const string Election = "election";
    public const string Session = "session";

    /// <summary>The kind of the health check's lock. Measurements and spans of this kind aren't recorded.</summary>
    public const string Unmeasured = "unmeasured";

    public static readonly string[] All = [Mutex, Read, Write, Semaphore, Election, Session];
}
