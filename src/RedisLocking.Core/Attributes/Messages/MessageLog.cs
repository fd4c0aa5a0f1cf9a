using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Attributes.Messages;

/// <summary>What locked messages log, in the category of their pipeline. The id is stable, because alerts may use it.</summary>
internal static partial class MessageLog
{
    [LoggerMessage(1, LogLevel.Warning, "Request {Request} runs without its lock, as its policy says, because it is unknown whether it is free")]
    public static partial void ProceedsWithoutLock(this ILogger logger, Exception unavailable, string request);
}
