using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Locks;

/// <summary>The state of a lock.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Type"><c>mutex</c>, <c>readWrite</c>, <c>semaphore</c> or <c>election</c>.</param>
/// <param name="Holders">The holders, ordered by expiration time. At most 100.</param>
/// <param name="HolderCount">The number of holders.</param>
/// <param name="Waiters">The requests that wait at this service instance, plus the queue entries of other instances and processes.</param>
/// <param name="Queue">
/// The waiters in order: each request that waits at this service instance, and the queue entries of other processes, which can represent multiple
/// callers. At most 100, and only in the response for a single lock.
/// </param>
/// <param name="Permits">The maximum number of concurrent holders, if the lock is a semaphore.</param>
internal sealed record LockAnswer(
    string Name,
    [property: AllowedValues("mutex", "readWrite", "semaphore", "election")] string Type,
    IReadOnlyList<HolderAnswer> Holders,
    int HolderCount,
    int Waiters,
    IReadOnlyList<WaiterAnswer> Queue,
    int? Permits)
{
    public static LockAnswer From(LockInfo info) => new(
        info.Name.Value,
        FormatType(info.Type),
        HolderAnswer.From(info.Holders),
        info.HolderCount,
        info.Waiters,
        [.. info.Queue.Select(waiter => new WaiterAnswer(waiter.Owner, waiter.Machine, waiter.ProcessId, ModeFormatter.Format(waiter.Mode), waiter.Since))],
        info.Permits);

    private static string FormatType(LockType type) => type switch
    {
        LockType.ReadWrite => "readWrite",
        LockType.Semaphore => "semaphore",
        LockType.Election => "election",
        _ => "mutex",
    };
}

/// <summary>A holder of a lock. None of these values gives access to the lease.</summary>
/// <param name="LeaseId">The ID of the lease, as it appears in logs.</param>
/// <param name="Owner">The owner label from the request.</param>
/// <param name="Machine">The machine of the process that holds the lease, or null for a detached lease.</param>
/// <param name="ProcessId">The ID of that process.</param>
/// <param name="Detached">Whether the lease belongs to its handle instead of a process. It's true for all leases acquired through the service.</param>
/// <param name="Mode"><c>read</c> or <c>write</c>. Null for other locks.</param>
/// <param name="Since">The time when the lock was acquired. It doesn't change while a busy lock passes between callers in one .NET process.</param>
/// <param name="ExpiresIn">The time until the lease expires unless it's renewed, in seconds.</param>
internal sealed record HolderAnswer(
    string LeaseId,
    string? Owner,
    string? Machine,
    int? ProcessId,
    bool Detached,
    [property: AllowedValues("read", "write")] string? Mode,
    DateTimeOffset? Since,
    double? ExpiresIn)
{
    public static IReadOnlyList<HolderAnswer> From(IReadOnlyList<LockHolder> holders) => [.. holders.Select(holder => new HolderAnswer(
        holder.LeaseId,
        holder.Owner,
        holder.Machine,
        holder.ProcessId,
        holder.IsDetached,
        ModeFormatter.Format(holder.Mode),
        holder.Since,
        holder.ExpiresIn?.TotalSeconds))];
}

/// <summary>A waiter for a lock.</summary>
/// <param name="Owner">The owner label from the request. For another process, it's the label of the caller that created the queue entry.</param>
/// <param name="Machine">The machine of the waiting process.</param>
/// <param name="ProcessId">The ID of that process.</param>
/// <param name="Mode"><c>read</c> or <c>write</c>. Null for other locks.</param>
/// <param name="Since">The time when the wait started, or null if it's unknown.</param>
internal sealed record WaiterAnswer(
    string? Owner, string? Machine, int? ProcessId, [property: AllowedValues("read", "write")] string? Mode, DateTimeOffset? Since);

/// <summary>Formats lock modes for responses.</summary>
internal static class ModeFormatter
{
    public static string? Format(LockMode? mode) => mode switch { LockMode.Read => "read", LockMode.Write => "write", _ => null };
}

/// <summary>A page of held locks.</summary>
/// <param name="Locks">The locks, in no particular order. The list can be empty even if more pages follow.</param>
/// <param name="Next">The cursor of the next page. Null for the last page.</param>
internal sealed record LockPageAnswer(IReadOnlyList<LockAnswer> Locks, string? Next);

/// <summary>The result of force-releasing a lock.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Token">
/// A fencing token that is greater than the tokens of the previous holders and less than all later tokens. A resource that has seen it rejects the writes
/// of the previous holders.
/// </param>
/// <param name="Holders">The previous holders.</param>
internal sealed record ForcedAnswer(string Name, FencingToken Token, IReadOnlyList<HolderAnswer> Holders)
{
    /// <summary><c>true</c> if this is a replay of the response to a recent identical request. In that case, this request released nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Repeated { get; init; }
}
