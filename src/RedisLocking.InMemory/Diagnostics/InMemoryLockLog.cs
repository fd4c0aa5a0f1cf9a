using Microsoft.Extensions.Logging;

namespace RedisLocking.Diagnostics;

/// <summary>Defines the log messages for in-memory locks, in the category <c>RedisLocking.InMemory</c>. The event IDs must not change.</summary>
internal static partial class InMemoryLockLog
{
    public const string Category = "RedisLocking.InMemory";

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "Deadlock hint: locks '{Held}' and '{Asked}' are acquired in opposite orders. "
        + "'{Asked}' is requested while '{Held}' is held at {Site}, and the reverse occurs at {OtherSite}. "
        + "Acquire them together with AllOf, or always in the same order",
        EventName = "OppositeOrders")]
    public static partial void LockOrderInversionDetected(this ILogger logger, LockName held, LockName asked, string site, string otherSite);
}
