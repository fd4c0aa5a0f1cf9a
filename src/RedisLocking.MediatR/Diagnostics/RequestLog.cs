using Microsoft.Extensions.Logging;

namespace RedisLocking.Diagnostics;

/// <summary>
/// Defines the log messages that the behaviors use in addition to <see cref="Core.Requests.Messages.MessageLog"/>, in the
/// <c>RedisLocking.MediatR</c> category. Event IDs must not change, because alerts can depend on them.
/// </summary>
internal static partial class RequestLog
{
    public const string Category = "RedisLocking.MediatR";

    [LoggerMessage(2, LogLevel.Warning,
        "The locks of {Requests} are released before their post-processors run, because AddRequestPostProcessor puts those before all behaviors. "
        + "If one of them saves or commits, register the post-processors as services and add RequestPostProcessorBehavior<,> after AddLocking()")]
    public static partial void PostProcessorsRunWithoutLock(this ILogger logger, string requests);

    [LoggerMessage(5, LogLevel.Warning,
        "The handlers of the locked requests {Requests} are not registered in the host's container. If another container runs them, such as "
        + "Simple Injector or a module's Autofac container, they run without their locks. In that container, register a behavior that calls "
        + "the host's IMessageLocks.RunAsync before all other behaviors. Then, or if this application never sends these requests, add "
        + "[assembly: ReadsLockAttributes(AttributePlaces.MediatRRequests)] to turn off this warning")]
    public static partial void HandlersOutsideHost(this ILogger logger, string requests);

    [LoggerMessage(6, LogLevel.Warning,
        "The behaviors {Behaviors} run outside the lock of request {Request}, because the container lists them before the locking behavior. "
        + "Their reads and commits are not protected. With Autofac, call Populate before you register behaviors. To run a behavior outside "
        + "the lock intentionally, add it in AddMediatR and call cfg.AddLocking() after it")]
    public static partial void BehaviorsPrecedeLock(this ILogger logger, string behaviors, string request);
}
