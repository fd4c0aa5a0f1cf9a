using System.Collections.Concurrent;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Replaces the idempotency record of an acquisition with a mark when its lease is released or lost, because a duplicate request then needs only that fact.
/// The number of records in the store therefore follows the number of held locks.
/// </summary>
/// <remarks>
/// The service instance that acquired a lease watches it. It's notified of a release at any instance immediately, and detects any other end with a check
/// each time the age of the lease doubles. If the instance stops, its records remain for their full TTL, which only costs memory.
/// </remarks>
internal sealed class GrantRecords(IIdempotencyRecords records, ILockProvider locks, TimeProvider time) : BackgroundService, ILockObserver
{
    private const int CallsAtOnce = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstCheck = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Grant> _byLeaseId = new(StringComparer.Ordinal);

    /// <summary>Watches the lease of a newly written record until the record expires.</summary>
    public void Watch(LeaseHandle handle, StoredOutcome outcome, TimeSpan lasts) =>
        _byLeaseId[locks.Attach(handle).LeaseId] = new Grant(handle, outcome, time.GetTimestamp(), lasts);

    public void Observe(LockEvent one)
    {
        if (one is not { Type: LockEventType.Released, LeaseId: { } id })
            return;
        if (_byLeaseId.TryRemove(id, out var grant))
            _ = Task.Run(() => FollowUpAsync(id, grant, isReleased: true, CancellationToken.None));
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            foreach (var due in _byLeaseId.Where(pair => AgeOf(pair.Value) >= pair.Value.CheckAt).Chunk(CallsAtOnce))
                await Task.WhenAll(due.Select(pair => FollowUpAsync(pair.Key, pair.Value, isReleased: false, stoppingToken)));
        }
    }

    private async Task FollowUpAsync(string leaseId, Grant grant, bool isReleased, CancellationToken stopping)
    {
        var age = AgeOf(grant);
        grant.CheckAt = age > FirstCheck ? 2 * age : 2 * FirstCheck;
        try
        {
            if (age >= grant.Lasts)
            {
                _byLeaseId.TryRemove(leaseId, out _);
            }
            else if (isReleased || await locks.Attach(grant.Handle).CheckAsync(stopping) is null)
            {
                // Write the mark first, so that a duplicate request always finds the mark or the record.
                var left = grant.Lasts - age;
                await records.MarkAsync(
                    grant.Outcome.Key, left < RecordTimes.Remembered ? left : RecordTimes.Remembered, stopping);
                await records.ShortenAsync(grant.Outcome, RecordTimes.Overlap, stopping);
                _byLeaseId.TryRemove(leaseId, out _);
            }
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is LockUnavailableException or ObjectDisposedException)
        {
            _byLeaseId[leaseId] = grant; // Retry at the next check.
        }
    }

    private TimeSpan AgeOf(Grant grant) => time.GetElapsedTime(grant.Recorded);

    private sealed record Grant(LeaseHandle Handle, StoredOutcome Outcome, long Recorded, TimeSpan Lasts)
    {
        /// <summary>Gets or sets the age at which the lease is checked next.</summary>
        public TimeSpan CheckAt { get; set; } = FirstCheck;
    }
}
