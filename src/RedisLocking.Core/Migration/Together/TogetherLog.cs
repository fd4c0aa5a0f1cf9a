using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Defines the log messages for locks that are acquired in two libraries. The event IDs are stable.</summary>
internal static partial class TogetherLog
{
    public const string Category = "RedisLocking.Together";

    [LoggerMessage(1, LogLevel.Warning, "The old library failed to release lock '{Lock}', so it remains held there until it expires: {Cause}")]
    public static partial void OldReleaseFailed(this ILogger logger, LockName @lock, string cause);

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "Cannot read the expiry of a lock from {Library}. If the thread pool is blocked, its locks can expire before their holders are notified. "
        + "Use version 1.1.1 of DistributedLock.Redis to avoid this",
        EventName = "CannotWatch")]
    public static partial void LockExpiryUnreadable(this ILogger logger, string? library);
}
