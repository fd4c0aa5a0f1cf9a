namespace RedisLocking.Server.Diagnostics;

/// <summary>Defines the log messages of the service. They never contain a lease handle or an API key.</summary>
internal static partial class ServiceLog
{
    [LoggerMessage(1, LogLevel.Warning,
        "No Redis is configured (Redis:ConnectionString or ConnectionStrings:Redis). "
        + "Locks are stored in the memory of this process, so they're lost when it exits and other service instances can't see them.",
        EventName = "InMemory")]
    public static partial void UsingInMemoryStore(this ILogger logger);

    [LoggerMessage(2, LogLevel.Warning,
        "The service allows anonymous access. Any client that can reach it can acquire and force-release locks.",
        EventName = "IsOpen")]
    public static partial void AnonymousAccessAllowed(this ILogger logger);

    [LoggerMessage(3, LogLevel.Information, "The API keys were reloaded. {Count} are accepted.", EventName = "ApiKeysRead")]
    public static partial void ApiKeysReloaded(this ILogger logger, int count);

    [LoggerMessage(4, LogLevel.Error, "The new API keys are invalid, so the previous keys remain in use. {Mistake}", EventName = "ApiKeysWrong")]
    public static partial void ApiKeysInvalid(this ILogger logger, string mistake);

    [LoggerMessage(5, LogLevel.Warning, "A request failed with status code 503. {Reason}")]
    public static partial void StoreUnavailable(this ILogger logger, string reason);

    [LoggerMessage(6, LogLevel.Information, "The service is shutting down. It reports that it isn't ready, and continues to serve requests for {Delay}.")]
    public static partial void Draining(this ILogger logger, TimeSpan delay);

    [LoggerMessage(7, LogLevel.Warning, "{Client} force-released lock '{Name}'. Holders: {Holders}.", EventName = "Forced")]
    public static partial void LockForceReleased(this ILogger logger, string client, LockName name, int holders);

    [LoggerMessage(8, LogLevel.Warning, "Failed to exchange events with other service instances: {Reason}", EventName = "NoticesFailed")]
    public static partial void EventExchangeFailed(this ILogger logger, string reason);

    [LoggerMessage(9, LogLevel.Warning, "Failed to poll the locks for events: {Reason}", EventName = "PatrolFailed")]
    public static partial void PollFailed(this ILogger logger, string reason);

    [LoggerMessage(10, LogLevel.Warning,
        "More than {Most} locks are held, so only operations through this service are reported as events.",
        EventName = "TooManyToPatrol")]
    public static partial void TooManyLocksToPoll(this ILogger logger, int most);

    [LoggerMessage(11, LogLevel.Information, "A leader stream was closed: {Reason}", EventName = "ObservingEnded")]
    public static partial void LeaderStreamClosed(this ILogger logger, string reason);

    [LoggerMessage(12, LogLevel.Warning, "{Doubt}", EventName = "ApiKeysDoubtful")]
    public static partial void ApiKeyWarning(this ILogger logger, string doubt);

    [LoggerMessage(13, LogLevel.Warning, "The setting {Name} is unknown and has no effect.")]
    public static partial void UnknownSetting(this ILogger logger, string name);

    [LoggerMessage(14, LogLevel.Warning,
        "{Client} sent a {Method} request with a query parameter {Name}, which is unknown and has no effect. "
        + "The response includes a notice. This message is logged at most once a minute.")]
    public static partial void UnknownQueryParameter(this ILogger logger, string client, string method, string name);

    [LoggerMessage(15, LogLevel.Warning,
        "The name of lock '{Name}' contains {Oddity}. The name without them refers to a different lock.",
        EventName = "OddName")]
    public static partial void SuspiciousName(this ILogger logger, LockName name, string oddity);

    [LoggerMessage(16, LogLevel.Warning, "The locks '{Name}' and '{Other}' are both in use. They're different locks, because names are compared byte by byte.")]
    public static partial void SimilarNames(this ILogger logger, LockName name, LockName other);

    [LoggerMessage(17, LogLevel.Information, "A change stream was closed: {Reason}", EventName = "WatchEnded")]
    public static partial void ChangeStreamClosed(this ILogger logger, string reason);

    [LoggerMessage(18, LogLevel.Warning, "{Warning}", EventName = "NoReserve")]
    public static partial void MemoryLimitIneffective(this ILogger logger, string warning);

    [LoggerMessage(19, LogLevel.Warning, "A request was rejected because Redis is out of memory. {Reason}", EventName = "StoreFull")]
    public static partial void StoreOutOfMemory(this ILogger logger, string reason);

    [LoggerMessage(20, LogLevel.Warning, "{What} failed and is retried until Redis responds.", EventName = "CleanupRepeated")]
    public static partial void CleanupRetrying(this ILogger logger, string what);

    [LoggerMessage(21, LogLevel.Information, "{What} has completed.")]
    public static partial void CleanupDone(this ILogger logger, string what);

    [LoggerMessage(22, LogLevel.Warning, "{What} was abandoned. The remaining data in Redis expires automatically.", EventName = "CleanupGivenUp")]
    public static partial void CleanupAbandoned(this ILogger logger, string what);

    [LoggerMessage(23, LogLevel.Warning,
        "The service is shutting down with {Count} releases or removals that haven't reached Redis. The remaining data expires automatically.",
        EventName = "CleanupsLeft")]
    public static partial void CleanupsPending(this ILogger logger, int count);

    [LoggerMessage(24, LogLevel.Warning,
        "{Client} sent a {Method} request with a body to a route that ignores it. The response includes a notice. "
        + "This message is logged at most once a minute.",
        EventName = "UnreadBody")]
    public static partial void RequestBodyIgnored(this ILogger logger, string client, string method);

    [LoggerMessage(25, LogLevel.Warning,
        "The metrics are served without authentication on port {Port} of all addresses, although the service listens only on specific addresses. "
        + "Set Metrics:Address to one address, or to * if this is intended.")]
    public static partial void MetricsOnAllAddresses(this ILogger logger, int port);

    [LoggerMessage(EventId = 26, Message = "{Count} more messages with event ID {SuppressedEventId} were suppressed in the last minute.")]
    public static partial void MessagesSuppressed(this ILogger logger, LogLevel level, long count, int suppressedEventId);

    [LoggerMessage(27, LogLevel.Warning, "A client with the API key '{Client}' was disconnected because it sent or received data too slowly.")]
    public static partial void SlowClientDisconnected(this ILogger logger, string client);

    [LoggerMessage(28, LogLevel.Information, "An event stream of the API key '{Client}' was closed because more than {MaxCount} events were queued for it.")]
    public static partial void EventStreamOverflowed(this ILogger logger, string client, int maxCount);

    [LoggerMessage(30, LogLevel.Warning, "Lease {LeaseId} of lock '{Name}' was lost without being released. Owner: {Owner}; reason: {Reason}.")]
    public static partial void LeaseLost(this ILogger logger, string leaseId, string name, string? owner, string reason);

    [LoggerMessage(31, LogLevel.Warning, "{Client} requested a retry of job '{Name}' for {Occurrence:u}. Attempt: {Attempt}.")]
    public static partial void JobRetryRequested(this ILogger logger, string client, LockName name, DateTimeOffset occurrence, int attempt);

    [LoggerMessage(32, LogLevel.Warning, "{Client} requested an extra run of job '{Name}'.")]
    public static partial void JobRunRequested(this ILogger logger, string client, LockName name);
}
