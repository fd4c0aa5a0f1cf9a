using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>
/// Measures how long clients hold their leases. The service instance that acquired a lease measures it, regardless of which instance releases it.
/// </summary>
internal sealed class HoldTimes(LockMetrics metrics)
{
    private readonly Lock _gate = new();
    private readonly LeaseMemory<DateTime> _grants = new();

    public void GrantedHere(string leaseId, DateTimeOffset at)
    {
        lock (_gate)
            _grants.Note(leaseId, at.UtcDateTime);
    }

    public void Released(string leaseId, DateTimeOffset at)
    {
        TimeSpan? held;
        lock (_gate)
            held = at.UtcDateTime - _grants.Take(leaseId);

        // The duration can be negative if the clock of the other instance is behind.
        if (held is { } duration)
            metrics.HeldFor(LeaseKind.Of(leaseId), duration > TimeSpan.Zero ? duration : TimeSpan.Zero);
    }
}
