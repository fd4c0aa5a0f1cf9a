using Microsoft.Extensions.Logging;

namespace RedisLocking.Diagnostics;

/// <summary>Defines the log messages of the engine, in the <c>RedisLocking</c> category. The event IDs are stable, so alerts can use them.</summary>
internal static partial class LockLog
{
    public const string Category = "RedisLocking";

    [LoggerMessage(1, LogLevel.Debug, "Lock '{Name}' was acquired as lease {LeaseId} with fencing token {FencingToken}", EventName = "Granted")]
    public static partial void LockAcquired(this ILogger logger, LockName name, string leaseId, FencingToken fencingToken);

    [LoggerMessage(3, LogLevel.Warning, "Lock '{Name}' could not be acquired, and it is unknown whether it is free: {Why}", EventName = "AcquireUnavailable")]
    public static partial void AcquireFailed(this ILogger logger, LockName name, string why);

    [LoggerMessage(26, LogLevel.Warning, "A caller of lock '{Name}' continues to wait after a failed call: {Reason}")]
    public static partial void WaitingForRecovery(this ILogger logger, LockName name, string reason);

    [LoggerMessage(4, LogLevel.Debug, "Lease {LeaseId} of lock '{Name}' was released. It still held the lock: {StillOurs}", EventName = "Released")]
    public static partial void LeaseReleased(this ILogger logger, LockName name, string leaseId, bool stillOurs);

    [LoggerMessage(
        5,
        LogLevel.Warning,
        "Lease {LeaseId} of lock '{Name}' could not be released ({Why}). The release is retried unless the provider has been disposed, "
        + "and the lease expires after its TTL at the latest",
        EventName = "ReleaseUnavailable")]
    public static partial void ReleaseFailed(this ILogger logger, LockName name, string leaseId, string why);

    [LoggerMessage(6, LogLevel.Warning, "Lease {LeaseId} of lock '{Name}' is lost: {Why}", EventName = "Lost")]
    public static partial void LeaseLost(this ILogger logger, LockName name, string leaseId, string why);

    [LoggerMessage(
        7,
        LogLevel.Warning,
        "Lease {LeaseId} of lock '{Name}' could not be renewed, and will be lost in {Remaining} unless a retry succeeds: {Why}")]
    public static partial void RenewalFailed(this ILogger logger, LockName name, string leaseId, TimeSpan remaining, string why);

    [LoggerMessage(
        8,
        LogLevel.Information,
        "Lease {LeaseId} of lock '{Name}' has been held for longer than its TTL of {Ttl} and is still renewed",
        EventName = "HeldOverTtl")]
    public static partial void LeaseHeldLongerThanTtl(this ILogger logger, LockName name, string leaseId, TimeSpan ttl);

    [LoggerMessage(9, LogLevel.Information, "Lease {LeaseId} was found in Redis without a holder in this process and was deleted", EventName = "Swept")]
    public static partial void OrphanedLeaseDeleted(this ILogger logger, string leaseId);

    [LoggerMessage(10, LogLevel.Warning, "The connection to Redis at {EndPoint} failed: {Failure}")]
    public static partial void ConnectionFailed(this ILogger logger, string endPoint, string failure);

    [LoggerMessage(11, LogLevel.Information, "The connection to Redis at {EndPoint} is restored")]
    public static partial void ConnectionRestored(this ILogger logger, string endPoint);

    [LoggerMessage(
        12,
        LogLevel.Warning,
        "{Count} leases were not released when the provider was closed. They expire after their TTL",
        EventName = "LeftUnreleased")]
    public static partial void LeasesNotReleasedOnClose(this ILogger logger, int count);

    [LoggerMessage(
        13,
        LogLevel.Warning,
        "Semaphore '{Name}' has {Permits} permits in this provider and a different number in another provider. "
        + "The number of the provider that started last applies",
        EventName = "OtherPermitCount")]
    public static partial void PermitCountMismatch(this ILogger logger, LockName name, int permits);

    [LoggerMessage(
        14,
        LogLevel.Warning,
        "Deadlock hint: locks '{Held}' and '{Asked}' are acquired in opposite orders: '{Asked}' under '{Held}' at {Site}, and the reverse at "
        + "{OtherSite}. Acquire them together with AllOf, or always in the same order",
        EventName = "OppositeOrders")]
    public static partial void LockOrderInversionDetected(this ILogger logger, LockName held, LockName asked, string site, string otherSite);

    [LoggerMessage(
        15,
        LogLevel.Information,
        "The primary of '{Service}' changed from {Former} to {Primary}, according to the Sentinels",
        EventName = "PrimaryMoved")]
    public static partial void PrimaryChanged(this ILogger logger, string service, string former, string primary);

    [LoggerMessage(16, LogLevel.Warning, "A connection to Redis at {EndPoints} stopped responding without being closed, so it was replaced",
        EventName = "ClientReplaced")]
    public static partial void UnresponsiveClientReplaced(this ILogger logger, string endPoints);

    [LoggerMessage(
        17,
        LogLevel.Warning,
        "The connection that was passed in has the channel prefix '{Prefix}', so messages about locks do not arrive and waiters must poll. "
        + "Pass in a connection without a prefix, or set ConnectionString",
        EventName = "MessagesUnheard")]
    public static partial void ChannelPrefixBlocksMessages(this ILogger logger, string prefix);

    [LoggerMessage(18, LogLevel.Warning, "The search for deadlocks failed and will be retried: {Why}")]
    public static partial void DeadlockSearchFailed(this ILogger logger, string why);

    [LoggerMessage(20, LogLevel.Warning, "The leader of election '{Name}' is currently unknown ({Why}). Observers are notified as soon as Redis responds",
        EventName = "ElectionUnseen")]
    public static partial void LeaderUnknown(this ILogger logger, LockName name, string why);

    [LoggerMessage(22, LogLevel.Information, "The Redis client for {EndPoints} was replaced, because {Why}", EventName = "ClientRenewed")]
    public static partial void ClientRecreated(this ILogger logger, string endPoints, string why);

    [LoggerMessage(23, LogLevel.Warning, "A new Redis client could not connect, and the attempt will be retried: {Why}", EventName = "NewClientFailed")]
    public static partial void NewClientConnectionFailed(this ILogger logger, string why);

    [LoggerMessage(24, LogLevel.Warning, "{Warning}", EventName = "MayEvict")]
    public static partial void KeysMayBeEvicted(this ILogger logger, string warning);

    [LoggerMessage(
        25,
        LogLevel.Warning,
        "Lease {LeaseId} of lock '{Name}' was lost before its release, and its holder did not wait for the result. "
        + "Another caller might have held the lock during its work")]
    public static partial void LostBeforeRelease(this ILogger logger, LockName name, string leaseId);

    [LoggerMessage(27, LogLevel.Warning, "Redis at {EndPoints} has been unavailable since startup: {Reason}")]
    public static partial void UnreachableAtStartup(this ILogger logger, string endPoints, string reason);

    [LoggerMessage(
        40,
        LogLevel.Warning,
        "None of the {Count} servers of the quorum has RedisLocking data or shows signs of data loss, so they vote without waiting for {HoldOff}. "
        + "This is expected once, when RedisLocking replaces another library")]
    public static partial void UnusedServersAdmitted(this ILogger logger, int count, TimeSpan holdOff);

    [LoggerMessage(60, LogLevel.Warning, "Check the RedisLocking configuration: {Problem}")]
    public static partial void InvalidSetting(this ILogger logger, string problem);

    [LoggerMessage(61, LogLevel.Information, "The credentials for Redis at {EndPoints} were reloaded. They will be used for the next reconnect")]
    public static partial void CredentialsReloaded(this ILogger logger, string endPoints);

    [LoggerMessage(
        62,
        LogLevel.Warning,
        "A configuration reload changed {Settings}. Restart the application to apply the change. Until then, this process doesn't share locks or "
        + "values with processes that use a different server, database, or prefix")]
    public static partial void RestartRequired(this ILogger logger, string settings);

    [LoggerMessage(63, LogLevel.Warning, "The reloaded RedisLocking configuration is invalid, so the previous settings remain in use. {Reason}")]
    public static partial void ReloadedSettingsInvalid(this ILogger logger, string reason);

    [LoggerMessage(
        64,
        LogLevel.Warning,
        "RedisLocking uses the application's IConnectionMultiplexer, which can keep using the previous primary after a failover. A lock can then have two "
        + "holders, and stored responses and values can be lost. If Redis can fail over, set {Options}.ConnectionString instead of passing a client")]
    public static partial void ApplicationClientInUse(this ILogger logger, string options);
}
