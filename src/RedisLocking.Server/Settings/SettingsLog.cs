namespace RedisLocking.Server.Settings;

/// <summary>Defines the log messages about the settings of the service. They never contain a connection string.</summary>
internal static partial class SettingsLog
{
    // A variant of event 1 in ServiceLog, so that existing alerts on that event still match.
    [LoggerMessage(
        1,
        LogLevel.Warning,
        "No Redis is configured (Redis:ConnectionString or ConnectionStrings:Redis), so the locks are in the memory of this process, and other "
        + "instances don't share them. These similar settings are empty or aren't read by the service: {SimilarSettings}. "
        + "To use Redis, set the environment variable Redis__ConnectionString.",
        EventName = "InMemory")]
    public static partial void InMemoryDespiteSimilarSettings(this ILogger logger, string similarSettings);
}
