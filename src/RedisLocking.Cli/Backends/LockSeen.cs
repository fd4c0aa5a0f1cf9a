using System.Text.Json.Serialization;
using RedisLocking.Core.Locks;

namespace RedisLocking.Cli.Backends;

/// <summary>A lock as the lock service describes it. <c>list --json</c> prints the same for Redis. Durations are in seconds.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Type"><c>mutex</c>, <c>readWrite</c>, <c>semaphore</c> or <c>election</c>.</param>
/// <param name="Holders">The holders. Those whose leases end first come first.</param>
/// <param name="HolderCount">The number of holders.</param>
/// <param name="Waiters">The number of waiters.</param>
/// <param name="Permits">The number of permits of a semaphore.</param>
internal sealed record LockSeen(string Name, string Type, IReadOnlyList<HolderSeen> Holders, int HolderCount, int Waiters, int? Permits);

/// <summary>One lease of a lock.</summary>
internal sealed record HolderSeen(
    string LeaseId, string? Owner, string? Machine, int? ProcessId, bool Detached, string? Mode, DateTimeOffset? Since, double? ExpiresIn)
{
    /// <summary>Whether the lease was released, and the lock stays taken only for its minimum hold. The id tells it, so it works with every service.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Released => LeaseIdText.IsReleased(LeaseId);
}

/// <summary>A caller that waits for a lock while it holds others: a <see cref="LockWait"/> as the lock service describes it.</summary>
internal sealed record WaitSeen(string Name, IReadOnlyList<string> Holds, string? Owner, string Machine, int ProcessId, double Waited, IReadOnlyList<HolderSeen> Holders);

/// <summary>A lease that was found by its handle.</summary>
internal sealed record LeaseSeen(string Name, string? Owner, long Token, double ExpiresIn);

/// <summary>The result of taking a lock away.</summary>
internal sealed record LockBroken(string Name, long Token, IReadOnlyList<HolderSeen> Holders);

/// <summary>An event of a lock.</summary>
/// <param name="Type"><c>granted</c>, <c>released</c>, <c>expired</c>, <c>handed-off</c>, <c>forced</c> or <c>refused</c>. <c>ended</c> if the reason is unknown.</param>
/// <param name="Name">The lock.</param>
/// <param name="LeaseId">The lease. Null if there is none.</param>
/// <param name="Owner">The label of the lease.</param>
/// <param name="Token">The fencing token of the lease, if it is known.</param>
/// <param name="Waited">How long the holder waited for the grant, in seconds, if it is known.</param>
/// <param name="At">The time of the event.</param>
internal sealed record EventSeen(string Type, string Name, string? LeaseId, string? Owner, long? Token, double? Waited, DateTimeOffset At);
