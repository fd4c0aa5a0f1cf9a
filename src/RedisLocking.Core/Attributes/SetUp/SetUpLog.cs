using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>Defines the log messages of the startup checks. The event ID is stable, because alerts can depend on it.</summary>
internal static partial class SetUpLog
{
    public const string Category = "RedisLocking.SetUp";

    [LoggerMessage(1, LogLevel.Warning,
        "An attribute might have no effect. This is not treated as an error, because the assembly {Assembly} seems to read it. {Problem}",
        EventName = "LeftToApplication")]
    public static partial void AttributeMayHaveNoEffect(this ILogger logger, string assembly, string problem);
}
