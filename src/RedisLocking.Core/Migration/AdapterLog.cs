using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Migration;

/// <summary>Defines the log messages of the adapters. They share the provider's category, and their event IDs are stable.</summary>
internal static partial class AdapterLog
{
    public const string Category = "RedisLocking";

    [LoggerMessage(
        70,
        LogLevel.Warning,
        "A handle of lock '{Name}' was garbage collected without being disposed. The lock expires in {Ttl}, even if the work is still running. "
        + "Keep the handle until the work completes, and then dispose it")]
    public static partial void HandleNotDisposed(this ILogger logger, LockName name, TimeSpan ttl);

    [LoggerMessage(71, LogLevel.Warning, "The lost lock '{Name}' was reacquired for its IRedLock. Another caller might have held the lock in the meantime")]
    public static partial void LockReacquired(this ILogger logger, LockName name);

    [LoggerMessage(
        72,
        LogLevel.Warning,
        "{ServiceType} has a registration other than the RedisLocking adapter, and TogetherWith isn't used. {Library} and RedisLocking don't "
        + "exclude each other, so a lock can have two holders. Call TogetherWith while any code or instance still uses the original library, "
        + "and then remove that registration")]
    public static partial void OldLibraryStillRegistered(this ILogger logger, string serviceType, string library);
}
