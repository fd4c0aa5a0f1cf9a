namespace RedisLocking.Server.Diagnostics;

/// <summary>All log messages of the service. They never contain a handle or an API key.</summary>
internal static partial class ServiceLog
{
    [LoggerMessage(1, LogLevel.Warning, "No Redis is configured (Redis:ConnectionString or ConnectionStrings:Redis). The locks are in the memory of this one process: they end with it, and other replicas do not see them.")]
    public static partial void InMemory(this ILogger logger);

    [LoggerMessage(2, LogLevel.Warning, "The service is open: all clients that reach it may take locks, and take them away from others.")]
    public static partial void IsOpen(this ILogger logger);

    [LoggerMessage(3, LogLevel.Information, "The API keys were read again. {Count} are accepted.")]
    public static partial void ApiKeysRead(this ILogger logger, int count);

    [LoggerMessage(4, LogLevel.Error, "The new API keys are invalid, and the previous ones stay accepted. {Mistake}")]
    public static partial void ApiKeysWrong(this ILogger logger, string mistake);

    [LoggerMessage(5, LogLevel.Warning, "A request was answered 503. {Reason}")]
    public static partial void StoreUnavailable(this ILogger logger, string reason);

    [LoggerMessage(6, LogLevel.Information, "Stopping: no longer ready, but still serving for {Delay}.")]
    public static partial void Draining(this ILogger logger, TimeSpan delay);

    [LoggerMessage(7, LogLevel.Warning, "{Client} took lock '{Name}' away; holders: {Holders}.")]
    public static partial void Forced(this ILogger logger, string client, LockName name, int holders);

    [LoggerMessage(8, LogLevel.Warning, "Events are not exchanged with other replicas: {Reason}")]
    public static partial void NoticesFailed(this ILogger logger, string reason);

    [LoggerMessage(9, LogLevel.Warning, "The locks could not be read for events: {Reason}")]
    public static partial void PatrolFailed(this ILogger logger, string reason);

    [LoggerMessage(10, LogLevel.Warning, "More than {Most} locks are held: only actions through this service are reported as events.")]
    public static partial void TooManyToPatrol(this ILogger logger, int most);

    [LoggerMessage(11, LogLevel.Information, "A stream of leaders was ended: {Reason}")]
    public static partial void ObservingEnded(this ILogger logger, string reason);

    [LoggerMessage(12, LogLevel.Warning, "{Doubt}")]
    public static partial void ApiKeysDoubtful(this ILogger logger, string doubt);

    [LoggerMessage(13, LogLevel.Warning, "The setting {Name} is unknown and has no effect.")]
    public static partial void UnknownSetting(this ILogger logger, string name);

    [LoggerMessage(14, LogLevel.Warning, "{Client} sent a {Method} with a query parameter {Name}, which is unknown and has no effect. The response says so too. This message is logged once a minute at most.")]
    public static partial void UnknownQueryParameter(this ILogger logger, string client, string method, string name);

    [LoggerMessage(15, LogLevel.Warning, "The name of lock '{Name}' has {Oddity}. The name without them is another lock.")]
    public static partial void OddName(this ILogger logger, LockName name, string oddity);

    [LoggerMessage(16, LogLevel.Warning, "The locks '{Name}' and '{Other}' are both in use. They are two locks, because names are compared byte by byte.")]
    public static partial void SimilarNames(this ILogger logger, LockName name, LockName other);

    [LoggerMessage(17, LogLevel.Information, "A stream of changes was ended: {Reason}")]
    public static partial void WatchEnded(this ILogger logger, string reason);

    [LoggerMessage(18, LogLevel.Warning, "{Warning}")]
    public static partial void NoReserve(this ILogger logger, string warning);

    [LoggerMessage(19, LogLevel.Warning, "A request was refused because Redis is full. {Reason}")]
    public static partial void StoreFull(this ILogger logger, string reason);

    [LoggerMessage(20, LogLevel.Warning, "{What} has failed, and is repeated until Redis answers.")]
    public static partial void CleanupRepeated(this ILogger logger, string what);

    [LoggerMessage(21, LogLevel.Information, "{What} is done.")]
    public static partial void CleanupDone(this ILogger logger, string what);

    [LoggerMessage(22, LogLevel.Warning, "{What} is given up. What is left in Redis expires by itself.")]
    public static partial void CleanupGivenUp(this ILogger logger, string what);

    [LoggerMessage(23, LogLevel.Warning, "The service stops before {Count} releases or removals have reached Redis. What is left there expires by itself.")]
    public static partial void CleanupsLeft(this ILogger logger, int count);

    [LoggerMessage(24, LogLevel.Warning,
        "{Client} sent a {Method} with a body to a route that reads none. The response says so too. This message is logged once a minute at most.")]
    public static partial void UnreadBody(this ILogger logger, string client, string method);

    [LoggerMessage(25, LogLevel.Warning,
        "The metrics are served at port {Port} of all addresses, without a key, although the service listens only on certain addresses. "
        + "Set Metrics:Address to one address, or to * if this is intended.")]
    public static partial void MetricsOnAllAddresses(this ILogger logger, int port);

    [LoggerMessage(EventId = 26, Message = "{Count} more messages with event ID {SuppressedEventId} were suppressed in the last minute.")]
    public static partial void MessagesSuppressed(this ILogger logger, LogLevel level, long count, int suppressedEventId);

    [LoggerMessage(27, LogLevel.Warning, "A client with the API key '{Client}' was disconnected because it sent or received data too slowly.")]
    public static partial void SlowClientDisconnected(this ILogger logger, string client);

    [LoggerMessage(30, LogLevel.Warning, "Lease {LeaseId} of lock '{Name}' has ended without a release. Owner: {Owner}; reason: {Reason}.")]
    public static partial void LeaseLost(this ILogger logger, string leaseId, string name, string? owner, string reason);
}
