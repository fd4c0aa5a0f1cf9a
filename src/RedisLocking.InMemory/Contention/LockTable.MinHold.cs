using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>
    /// Adds a placeholder that holds the lock for the rest of a released holder's minimum hold time. Returns null if no time remains.
    /// </summary>
    private ReleasedHold? AddMinHoldEntry_NeedsGate(IHolder released, TimeSpan? remaining, GrantMoment now)
    {
        if (remaining is not { } time || _isClosed)
            return null;

        var minHoldEntry = new ReleasedHold(released, time, Time, now);
        released.Node.List!.AddBefore(released.Node, minHoldEntry.Node);
        return minHoldEntry;
    }

    private void ScheduleRemoval(ReleasedHold minHoldEntry) => minHoldEntry.StartAlarm(() => RemoveMinHoldEntry(minHoldEntry));

    private void RemoveMinHoldEntry(ReleasedHold minHoldEntry)
    {
        var now = _leases.Now();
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
