using Microsoft.Extensions.Logging;

namespace RedisLocking.Diagnostics;

/// <summary>
/// The log messages of the behaviors, beside <see cref="Core.Attributes.Messages.MessageLog"/>, with the category
/// <c>RedisLocking.MediatR</c>. The ids are stable, because alerts may use them.
/// </summary>
internal static partial class RequestLog
{
    public const string Category = "RedisLocking.MediatR";

    [LoggerMessage(2, LogLevel.Warning, "The locks of {Requests} are released before their post-processors run, because AddRequestPostProcessor puts those before all behaviors. If one of them saves or commits, register the post-processors as services and add RequestPostProcessorBehavior<,> after AddLocking()")]
    public static partial void PostProcessorsRunWithoutLock(this ILogger logger, string requests);
}
