using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Migration.Together;

/// <summary>The log messages of locks that are taken in two libraries. The ids are stable.</summary>
internal static partial class TogetherLog
{
    public const string Category = "RedisLocking.Together";

    [LoggerMessage(1, LogLevel.Warning, "The old library could not release lock '{Lock}', which ends by its expiry there: {Cause}")]
    public static partial void OldReleaseFailed(this ILogger logger, LockName @lock, string cause);

    [LoggerMessage(2, LogLevel.Warning, "The expiry of a lock cannot be read from {Library}. While the thread pool is blocked, its locks can expire before their holders are told")]
    public static partial void CannotWatch(this ILogger logger, string? library);
}
