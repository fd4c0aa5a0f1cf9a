using System.Text.Json.Serialization;
using RedisLocking.Core.Locks;

namespace RedisLocking.Cli.Backends;

/// <summary>Represents a lock in the format of the lock service, which <c>list --json</c> also prints for Redis. Durations are in seconds.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Type"><c>mutex</c>, <c>readWrite</c>, <c>semaphore</c> or <c>election</c>.</param>
/// <param name="Holders">The holders, ordered by expiration time.</param>
/// <param name="HolderCount">The number of holders.</param>
/// <param name="Waiters">The number of waiters.</param>
/// <param name="Permits">The number of permits of a semaphore.</param>
internal sealed record LockView(string Name, string Type, IReadOnlyList<HolderView> Holders, int HolderCount, int Waiters, int? Permits);

/// <summary>Represents a holder of a lock.</summary>
internal sealed record HolderView(
    string LeaseId, string? Owner, string? Machine, int? ProcessId, bool Detached, string? Mode, DateTimeOffset? Since, double? ExpiresIn)
{
    /// <summary>
    /// Gets a value indicating whether the lease was released and the lock is held only for its minimum hold time. It's derived from the lease ID, so it
    /// works with every service version.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Released => LeaseIdText.IsReleased(LeaseId);
}

/// <summary>Represents a <see cref="LockWait"/> in the format of the lock service: a caller that waits for a lock while it holds others.</summary>
internal sealed record WaitView(
    string Name, IReadOnlyList<string> Holds, string? Owner, string Machine, int ProcessId, double Waited, IReadOnlyList<HolderView> Holders);

/// <summary>Represents a lease that was found by its handle.</summary>
internal sealed record LeaseView(string Name, string? Owner, long Token, double ExpiresIn);

/// <summary>Represents the result of force-releasing a lock.</summary>
internal sealed record BreakResult(string Name, long Token, IReadOnlyList<HolderView> Holders);

/// <summary>Represents a lock event.</summary>
/// <param name="Type">
/// <c>granted</c>, <c>released</c>, <c>expired</c>, <c>handed-off</c>, <c>forced</c> or <c>refused</c>, or <c>ended</c> if the reason is unknown.
/// </param>
/// <param name="Name">The lock.</param>
/// <param name="LeaseId">The lease. Null if there is none.</param>
/// <param name="Owner">The owner label of the lease.</param>
/// <param name="Token">The fencing token of the lease, if it is known.</param>
/// <param name="Waited">How long the holder waited for the lock, in seconds, if it is known.</param>
/// <param name="At">The time of the event.</param>
internal sealed record EventView(string Type, string Name, string? LeaseId, string? Owner, long? Token, double? Waited, DateTimeOffset At);
