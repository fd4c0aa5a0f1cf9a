using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>
    /// Adds a placeholder that holds the lock for the rest of a released holder's minimum hold time. Returns null if no time remains.
    /// </summary>
    private MinHoldPlaceholder? AddMinHoldEntry_NeedsGate(IHolder released, TimeSpan? remaining, GrantMoment now)
    {
        if (remaining is not { } time || _isClosed)
            return null;

        var minHoldEntry = new MinHoldPlaceholder(released, time, Time, now);
        released.Node.List!.AddBefore(released.Node, minHoldEntry.Node);
        return minHoldEntry;
    }

    private void ScheduleRemoval(MinHoldPlaceholder minHoldEntry) => minHoldEntry.StartAlarm(() => RemoveMinHoldEntry(minHoldEntry));

    private void RemoveMinHoldEntry(MinHoldPlaceholder minHoldEntry)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        lock (_gate)
        {
            if (minHoldEntry.Node.List is not null)
                Remove(minHoldEntry, now, ref grants);
        }

        minHoldEntry.StopAlarm();
        grants.Notify();
    }
}
