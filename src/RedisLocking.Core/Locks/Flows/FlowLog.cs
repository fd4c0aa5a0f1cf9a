using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Locks.Flows;

/// <summary>The log messages about deadlocks, which all providers write in their own category. The ids are stable.</summary>
internal static partial class FlowLog
{
    [LoggerMessage(30, LogLevel.Warning, "The wait for lock '{Name}' was ended. {Cycle}")]
    public static partial void Deadlocked(this ILogger logger, LockName name, string cycle);

    [LoggerMessage(31, LogLevel.Warning, "An async flow requests lock '{Name}' again at {Site}, and has not released the lease that it took at {FirstSite}. It may wait for itself")]
    public static partial void RequestedAgain(this ILogger logger, LockName name, string site, string firstSite);

    [LoggerMessage(32, LogLevel.Warning, "An async flow requests lock '{Name}' after '{Held}' at {Site}, which is against the lock order")]
    public static partial void OutOfOrder(this ILogger logger, LockName name, LockName held, string site);

    [LoggerMessage(33, LogLevel.Warning, "Possible deadlock: {Cycle}. The wait for lock '{Name}' is ended in {Seconds:0.#} s if the cycle lasts. It can end by itself if a caller has passed its lease to another task, or has not awaited a task or a request")]
    public static partial void CycleFound(this ILogger logger, string cycle, LockName name, double seconds);

    [LoggerMessage(
        34,
        LogLevel.Warning,
        "An async flow requests lock '{Name}' with ShareHeld, and may wait for itself, because it took that lock with AcquireAsync. "
        + "ShareHeld shares only the lease of RunAsync or [Locked]")]
    public static partial void CannotShare(this ILogger logger, LockName name);
}
