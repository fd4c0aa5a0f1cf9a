using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>What the checks of the set-up log. The id is stable, because alerts may use it.</summary>
internal static partial class SetUpLog
{
    public const string Category = "RedisLocking.SetUp";

    [LoggerMessage(1, LogLevel.Warning, "An attribute may have no effect. It is not refused, because the assembly {Assembly} seems to read it. {Problem}")]
    public static partial void LeftToApplication(this ILogger logger, string assembly, string problem);
}
