namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// Records that a caller waited for a lock while it held other locks, for the entire time from <see cref="Since"/> to
/// <see cref="Confirmed"/>. All records use the store's clock.
/// </summary>
internal sealed class WaitRecord
{
    private const double MaxFiniteWaitDays = 36_500;
    private const double MinReserveMilliseconds = 250;
    private const double MaxReserveMilliseconds = 1000;

    /// <summary>Gets an ID that is unique across all processes. It breaks ties between waits of the same age.</summary>
    public required (string Provider, long Number) Id { get; init; }

    /// <summary>Gets the lock that the caller waits for.</summary>
    public required LockName Name { get; init; }

    /// <summary>
    /// Gets the number of holders that is required to block the caller: the number of permits for a semaphore, and 1 for other locks.
    /// </summary>
    public int Permits { get; init; } = 1;

    /// <summary>Gets a value indicating whether the caller is a reader that waits to upgrade. Its own read lease doesn't block it.</summary>
    public bool IsUpgrade { get; init; }

    /// <summary>Gets the leases that the caller holds. Each is identified by its lock name and fencing token.</summary>
    public required IReadOnlyList<(LockName Name, long Token)> HeldLeases { get; init; }

    /// <summary>Gets the time at which the wait started.</summary>
    public required TimeSpan Since { get; init; }

    /// <summary>Gets the last time at which the caller was known to be waiting.</summary>
    public required TimeSpan Confirmed { get; init; }

    public required VictimRule Rule { get; init; }

    /// <summary>
    /// Gets a value indicating whether the wait is preferred as the victim, which is the wait that is aborted to break a deadlock. That's the case if its
    /// caller gets null instead of an exception, or holds a lock that a previous victim just released (see <see cref="RecentDeadlocks.MustYield"/>).
    /// </summary>
    public bool IsPreferredVictim { get; init; }

    /// <summary>Gets the time by which a cycle must be broken so that this wait doesn't time out, or null if the wait has no timeout.</summary>
    public TimeSpan? Due { get; init; }

    public string? Owner { get; init; }

    public string Machine { get; init; } = ThisMachine;

    public int ProcessId { get; init; } = Environment.ProcessId;

    private static string ThisMachine { get; } = Environment.MachineName;

    /// <summary>Returns the time from the start of a wait with the specified timeout until <see cref="Due"/>.</summary>
    /// <remarks>
    /// A tenth of the timeout, clamped to between 250 ms and 1 s, is reserved for the victim to release its locks. A timeout of 100 years
    /// or more is treated as infinite.
    /// </remarks>
    public static TimeSpan? GetTimeUntilDue(TimeSpan wait)
    {
        if (wait == Timeout.InfiniteTimeSpan || wait.TotalDays >= MaxFiniteWaitDays)
            return null;

        var reserveMilliseconds = Math.Clamp(wait.TotalMilliseconds / 10, MinReserveMilliseconds, MaxReserveMilliseconds);
        return wait - TimeSpan.FromMilliseconds(reserveMilliseconds);
    }

    /// <summary>Returns the leases that a waiter still holds, for <see cref="HeldLeases"/>.</summary>
    /// <param name="leases">The leases that the waiter held when the wait started.</param>
    /// <param name="wanted">The lock that it waits for.</param>
    /// <param name="readerId">
    /// The ID of the lease that the waiter upgrades, or null. During an upgrade, other leases on the same lock are assumed to belong to
    /// other tasks.
    /// </param>
    public static (LockName Name, long Token)[] GetHeldLocks(IEnumerable<LockLease> leases, LockName wanted, string? readerId)
    {
        var heldLocks = leases
            .Where(lease => lease.IsHeld && !BelongsToOtherTask(lease))
            .Select(lease => (lease.Name, lease.FencingToken.Value));
        return [.. heldLocks];

        bool BelongsToOtherTask(LockLease lease) => readerId is not null && lease.Name == wanted && lease.LeaseId != readerId;
    }

    /// <summary>Converts the record to its public representation.</summary>
    public LockWait ToWait(TimeSpan now)
    {
        var heldNames = HeldLeases.Select(lease => lease.Name).Distinct();
        var waited = now > Since ? now - Since : TimeSpan.Zero;
        return new LockWait(Name, [.. heldNames], Owner, Machine, ProcessId, waited);
    }
}
