namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// States that a caller has waited for a lock, and has held other locks, during the whole time from <see cref="Since"/> to
/// <see cref="Confirmed"/>. All records use the clock of the store.
/// </summary>
internal sealed class WaitRecord
{
    /// <summary>Unique among the waits of all processes. Decides between two waits of the same age.</summary>
    public required (string Provider, long Number) Id { get; init; }

    /// <summary>The lock that the caller waits for.</summary>
    public required LockName Name { get; init; }

    /// <summary>How many holders it takes to keep the caller waiting: the permits of a semaphore, otherwise 1.</summary>
    public int Permits { get; init; } = 1;

    /// <summary>Whether the caller is a reader that waits to become the writer. It does not wait for its own lease.</summary>
    public bool IsUpgrade { get; init; }

    /// <summary>The leases of the caller. A token identifies a lease among those of its lock.</summary>
    public required IReadOnlyList<(LockName Name, long Token)> Holds { get; init; }

    public required TimeSpan Since { get; init; }

    public required TimeSpan Confirmed { get; init; }

    public required VictimRule Rule { get; init; }

    /// <summary>Whether the wait is preferred as the victim: its caller gets null and no exception, or it must give way to an earlier cycle.</summary>
    public bool IsTry { get; init; }

    /// <summary>When a cycle with this wait needs its victim, so that the wait does not time out. Null if it has no limit.</summary>
    public TimeSpan? Due { get; init; }

    public string? Owner { get; init; }

    public string Machine { get; init; } = ThisMachine;

    public int ProcessId { get; init; } = Environment.ProcessId;

    private static string ThisMachine { get; } = Environment.MachineName;

    /// <summary>The time from the beginning of a wait of this length until <see cref="Due"/>.</summary>
    /// <remarks>The rest of the wait is for the victim to release its locks: a tenth, from 250 ms to 1 s. A hundred years count as no limit.</remarks>
    public static TimeSpan? DueAfter(TimeSpan wait) => wait == Timeout.InfiniteTimeSpan || wait.TotalDays >= 36_500
        ? null
        : wait - TimeSpan.FromMilliseconds(Math.Clamp(wait.TotalMilliseconds / 10, 250, 1000));

    /// <summary>The leases that a waiter still holds, for <see cref="Holds"/>.</summary>
    /// <param name="leases">The leases that it held when it began to wait.</param>
    /// <param name="wanted">The lock that it waits for.</param>
    /// <param name="readerId">The lease that it upgrades, or null. Other leases of that lock then count as passed on to other tasks.</param>
    public static (LockName Name, long Token)[] StillHeld(IEnumerable<LockLease> leases, LockName wanted, string? readerId) =>
    [
        .. leases
            .Where(lease => lease.IsHeld && (readerId is null || lease.Name != wanted || lease.LeaseId == readerId))
            .Select(lease => (lease.Name, lease.FencingToken.Value)),
    ];

    /// <summary>The wait as users see it.</summary>
    public LockWait ToWait(TimeSpan now) =>
        new(Name, [.. Holds.Select(hold => hold.Name).Distinct()], Owner, Machine, ProcessId, now > Since ? now - Since : TimeSpan.Zero);
}
