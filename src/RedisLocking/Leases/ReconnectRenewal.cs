using RedisLocking.Timing;

namespace RedisLocking.Leases;

/// <summary>
/// Renews all leases after a reconnect. A restarted or promoted server might have lost them, and their holders would otherwise detect that only at the
/// next regular renewal. The work runs on the timing wheel, so it doesn't depend on the thread pool.
/// </summary>
internal sealed class ReconnectRenewal(TimingWheel wheel) : IScheduled
{
    // A Cluster reconnects to each node separately, and a connection can fail repeatedly. Passes are therefore spaced in proportion to their size,
    // which limits them to 100,000 renewals per second and doesn't delay a process with few leases.
    private static readonly TimeSpan PausePerEntry = TimeSpan.FromMicroseconds(10);

    private long _nextPassTicks;
    private WheelLinks _links;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Schedules a pass over all leases. Calls before that pass starts are combined.</summary>
    public void Request()
    {
        var now = wheel.Now;
        var earliest = TimeSpan.FromTicks(Volatile.Read(ref _nextPassTicks));
        wheel.Schedule(this, earliest > now ? earliest : now);
    }

    public void OnDue()
    {
        // A session renews its own leases after a reconnect.
        var entries = wheel.GetEntries().OfType<LockEntry>().Where(static entry => entry.Session is null).ToList();
        var nextPass = wheel.Now + (PausePerEntry * entries.Count);
        Volatile.Write(ref _nextPassTicks, nextPass.Ticks);
        foreach (var entry in entries)
            entry.RenewNow();
    }
}
