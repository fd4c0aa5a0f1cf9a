using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

internal sealed partial class InMemoryLockTable
{
    /// <summary>
    /// Adds a placeholder that holds the lock for the rest of a released holder's minimum hold time. Returns null if no time remains.
    /// </summary>
    private MinHoldPlaceholder? AddMinHoldPlaceholder_NeedsGate(IHolder released, TimeSpan? remaining, GrantMoment now)
    {
        if (remaining is not { } holdTime || _isClosed)
            return null;

        var placeholder = new MinHoldPlaceholder(released, holdTime, Time, now);
        released.Node.List!.AddBefore(released.Node, placeholder.Node);
        return placeholder;
    }

    private void ScheduleRemoval(MinHoldPlaceholder placeholder) => placeholder.StartAlarm(() => RemoveMinHoldPlaceholder(placeholder));

    private void RemoveMinHoldPlaceholder(MinHoldPlaceholder placeholder)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        lock (_gate)
        {
            // A placeholder can't be upgraded, so there is no upgrader to notify.
            if (placeholder.Node.List is not null)
                _ = RemoveHolder_NeedsGate(placeholder, now, ref grants);
        }

        placeholder.StopAlarm();
        grants.Notify();
    }
}
