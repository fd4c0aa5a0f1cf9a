using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Locks;

/// <summary>A lock, as operators see it.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Type"><c>mutex</c>, <c>readWrite</c>, <c>semaphore</c> or <c>election</c>.</param>
/// <param name="Holders">The holders. Those whose leases end first come first. At most 100.</param>
/// <param name="HolderCount">The number of holders.</param>
/// <param name="Waiters">The requests that wait at this service instance, plus the queue entries of other instances and processes.</param>
/// <param name="Queue">The queue entries in order. One entry can represent multiple requests. At most 100, and only in the response for a single lock.</param>
/// <param name="Permits">How many may hold the lock at the same time, if it is a semaphore.</param>
internal sealed record LockAnswer(
    string Name, [property: AllowedValues("mutex", "readWrite", "semaphore", "election")] string Type, IReadOnlyList<HolderAnswer> Holders, int HolderCount, int Waiters, IReadOnlyList<WaiterAnswer> Queue, int? Permits)
{
    public static LockAnswer Of(LockInfo one) => new(
        one.Name.Value,
        one.Type switch { LockType.ReadWrite => "readWrite", LockType.Semaphore => "semaphore", LockType.Election => "election", _ => "mutex" },
        HolderAnswer.Of(one.Holders),
        one.HolderCount,
        one.Waiters,
        [.. one.Queue.Select(waiter => new WaiterAnswer(waiter.Owner, waiter.Machine, waiter.ProcessId, ModeText.Of(waiter.Mode), waiter.Since))],
        one.Permits);
}

/// <summary>A holder of a lock. None of these values gives access to the lease.</summary>
/// <param name="LeaseId">The id of the lease, as in logs.</param>
/// <param name="Owner">The label from the request.</param>
/// <param name="Machine">The machine of the process that holds the lease. Null if the lease belongs to its handle and not to a process.</param>
/// <param name="ProcessId">The id of that process.</param>
/// <param name="Detached">Whether the lease belongs to its handle. This is true for all leases that the service grants.</param>
/// <param name="Mode"><c>read</c> or <c>write</c>. Null for other locks.</param>
/// <param name="Since">The time of the grant.</param>
/// <param name="ExpiresIn">How long the lease lasts unless it is renewed, in seconds.</param>
internal sealed record HolderAnswer(string LeaseId, string? Owner, string? Machine, int? ProcessId, bool Detached, [property: AllowedValues("read", "write")] string? Mode, DateTimeOffset? Since, double? ExpiresIn)
{
    public static IReadOnlyList<HolderAnswer> Of(IReadOnlyList<LockHolder> holders) => [.. holders.Select(holder => new HolderAnswer(
        holder.LeaseId,
        holder.Owner,
        holder.Machine,
        holder.ProcessId,
        holder.IsDetached,
        ModeText.Of(holder.Mode),
        holder.Since,
        holder.ExpiresIn?.TotalSeconds))];
}

/// <summary>A waiter for a lock.</summary>
/// <param name="Owner">The label from the request. If a process waits for several callers, the label of the first.</param>
/// <param name="Machine">The machine of the waiting process.</param>
/// <param name="ProcessId">The id of that process.</param>
/// <param name="Mode"><c>read</c> or <c>write</c>. Null for other locks.</param>
/// <param name="Since">When the wait began. Null if it is unknown.</param>
internal sealed record WaiterAnswer(string? Owner, string? Machine, int? ProcessId, [property: AllowedValues("read", "write")] string? Mode, DateTimeOffset? Since);

/// <summary>The modes, as responses contain them.</summary>
internal static class ModeText
{
    public static string? Of(LockMode? mode) => mode switch { LockMode.Read => "read", LockMode.Write => "write", _ => null };
}

/// <summary>A page of held locks.</summary>
/// <param name="Locks">The locks, in no particular order. The list may be empty although there are more pages.</param>
/// <param name="Next">The cursor of the next page. Null for the last page.</param>
internal sealed record LockPageAnswer(IReadOnlyList<LockAnswer> Locks, string? Next);

/// <summary>A lock that was taken away.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Token">A fencing token that is greater than those of the former holders, and smaller than all later ones. A resource that has seen it refuses their writes.</param>
/// <param name="Holders">The former holders.</param>
internal sealed record ForcedAnswer(string Name, FencingToken Token, IReadOnlyList<HolderAnswer> Holders)
{
    /// <summary><c>true</c> if this repeats the answer to the same request a moment ago. This request has then taken nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Repeated { get; init; }
}
