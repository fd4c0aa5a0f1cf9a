using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>
    /// Adds a placeholder that holds the lock for the rest of a released holder's minimum hold time. Returns null if no time remains.
    /// </summary>
    private ReleasedHold? KeepPlace_NeedsGate(IHolder released, TimeSpan? rest, GrantMoment now)
    {
        if (rest is not { } time || _isClosed)
            return null;

        var kept = new ReleasedHold(released, time, Time, now);
        released.Place.List!.AddBefore(released.Place, kept.Place);
        return kept;
    }

    private void FreeLater(ReleasedHold kept) => kept.StartAlarm(() => Free(kept));

    private void Free(ReleasedHold kept)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        lock (_gate)
        {
            if (kept.Place.List is not null)
                Remove(kept, now, ref grants);
        }

        kept.StopAlarm();
        grants.Notify();
    }
}
