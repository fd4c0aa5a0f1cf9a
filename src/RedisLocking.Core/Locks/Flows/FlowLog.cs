using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Locks.Flows;

/// <summary>Defines the log messages about deadlocks, which each provider writes in its own category. The event IDs must not change.</summary>
internal static partial class FlowLog
{
    [LoggerMessage(30, LogLevel.Warning, "The wait for lock '{Name}' was aborted. {Cycle}", EventName = "Deadlocked")]
    public static partial void WaitAbortedByDeadlock(this ILogger logger, LockName name, string cycle);

    [LoggerMessage(
        31,
        LogLevel.Warning,
        "An async flow requests lock '{Name}' again at {Site}, and has not released the lease that it acquired at {FirstSite}. It may wait for itself",
        EventName = "RequestedAgain")]
    public static partial void HeldLockRequestedAgain(this ILogger logger, LockName name, string site, string firstSite);

    [LoggerMessage(
        32,
        LogLevel.Warning,
        "An async flow requests lock '{Name}' after '{Held}' at {Site}, which violates the lock order",
        EventName = "OutOfOrder")]
    public static partial void LockOrderViolated(this ILogger logger, LockName name, LockName held, string site);

    [LoggerMessage(
        33,
        LogLevel.Warning,
        "Possible deadlock: {Cycle}. The wait for lock '{Name}' will be aborted in {Seconds:0.#} s if the cycle persists. "
        + "The cycle can resolve without intervention if a caller has passed its lease to another task, or has not awaited a task or a request",
        EventName = "CycleFound")]
    public static partial void PossibleDeadlockDetected(this ILogger logger, string cycle, LockName name, double seconds);

    [LoggerMessage(
        34,
        LogLevel.Warning,
        "An async flow requests lock '{Name}' with ShareHeld, and may wait for itself, because it acquired that lock with AcquireAsync. "
        + "ShareHeld shares only the lease of RunAsync or [Locked]",
        EventName = "CannotShare")]
    public static partial void HeldLeaseNotShareable(this ILogger logger, LockName name);
}
