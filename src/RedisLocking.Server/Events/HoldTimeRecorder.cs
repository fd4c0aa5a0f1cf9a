using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>
/// Measures how long clients hold their leases. The service instance that acquired a lease measures it, regardless of which instance releases it.
/// </summary>
internal sealed class HoldTimeRecorder(LockMetrics metrics)
{
    private readonly Lock _gate = new();
    private readonly RecentLeaseCache<DateTime> _acquiredAt = new();

    public void RecordAcquisition(string leaseId, DateTimeOffset time)
    {
        lock (_gate)
            _acquiredAt.Set(leaseId, time.UtcDateTime);
    }

    public void RecordRelease(string leaseId, DateTimeOffset time)
    {
        DateTime? acquiredAt;
        lock (_gate)
            acquiredAt = _acquiredAt.Take(leaseId);
        if (acquiredAt is null)
            return;

        // The duration can be negative if the clock of the other instance is behind.
        var duration = time.UtcDateTime - acquiredAt.Value;
        metrics.RecordHoldDuration(LeaseKind.GetTagValue(leaseId), duration > TimeSpan.Zero ? duration : TimeSpan.Zero);
    }
}
