using System.Collections.Concurrent;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Replaces the idempotency record of an acquisition with a mark when its lease is released or lost. A mark is a much smaller entry that indicates only that
/// the request is finished, which is all that a duplicate request then needs. This keeps the number of records close to the number of held locks.
/// </summary>
/// <remarks>
/// The service instance that acquired a lease watches it. A lock event notifies that instance when any instance releases the lease. To detect a lost lease
/// or a missed event, it checks the store each time the age of the lease doubles. If the instance stops, its records remain for their full TTL, which only
/// costs memory.
/// </remarks>
internal sealed class RecordCompactor(IIdempotencyRecords records, ILockProvider locks, TimeProvider time) : BackgroundService, ILockObserver
{
    private const int MaxConcurrentCalls = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstCheckAge = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, WatchedLease> _byLeaseId = new(StringComparer.Ordinal);

    /// <summary>Watches the lease of a newly written record until the record expires.</summary>
    public void Watch(LeaseHandle handle, StoredOutcome outcome, TimeSpan ttl)
    {
        var leaseId = locks.Attach(handle).LeaseId;
        _byLeaseId[leaseId] = new WatchedLease(handle, outcome, time.GetTimestamp(), ttl);
    }

    public void Observe(LockEvent lockEvent)
    {
        if (lockEvent is not { Type: LockEventType.Released, LeaseId: { } id })
            return;

        // Events are reported while requests are being served, so the store is called in the background.
        if (_byLeaseId.TryRemove(id, out var watched))
            _ = Task.Run(() => CompactIfEndedAsync(id, watched, isReleased: true, CancellationToken.None));
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var dueLeases = _byLeaseId.Where(pair => GetAge(pair.Value) >= pair.Value.NextCheckAge);
            foreach (var batch in dueLeases.Chunk(MaxConcurrentCalls))
            {
                var checks = batch.Select(pair => CompactIfEndedAsync(pair.Key, pair.Value, isReleased: false, stoppingToken));
                await Task.WhenAll(checks);
            }
        }
    }

    private async Task CompactIfEndedAsync(string leaseId, WatchedLease watched, bool isReleased, CancellationToken cancellationToken)
    {
        var age = GetAge(watched);
        watched.NextCheckAge = age > FirstCheckAge ? 2 * age : 2 * FirstCheckAge;
        try
        {
            var hasRecordExpired = age >= watched.Ttl;
            if (hasRecordExpired)
            {
                _byLeaseId.TryRemove(leaseId, out _);
                return;
            }

            if (!isReleased)
            {
                var remainingLeaseTime = await locks.Attach(watched.Handle).CheckAsync(cancellationToken);
                if (remainingLeaseTime is not null)
                    return;
            }

            await ReplaceWithMarkAsync(watched.Outcome, remainingTtl: watched.Ttl - age, cancellationToken);
            _byLeaseId.TryRemove(leaseId, out _);
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is LockUnavailableException or ObjectDisposedException)
        {
            _byLeaseId[leaseId] = watched; // Retry at the next check.
        }
    }

    private async Task ReplaceWithMarkAsync(StoredOutcome outcome, TimeSpan remainingTtl, CancellationToken cancellationToken)
    {
        // Write the mark first, so that a duplicate request always finds the mark or the record.
        var markTtl = remainingTtl < RecordTimes.Retention ? remainingTtl : RecordTimes.Retention;
        await records.MarkAsync(outcome.Key, markTtl, cancellationToken);
        await records.ShortenAsync(outcome, RecordTimes.Overlap, cancellationToken);
    }

    private TimeSpan GetAge(WatchedLease watched) => time.GetElapsedTime(watched.RecordedAt);

    private sealed record WatchedLease(LeaseHandle Handle, StoredOutcome Outcome, long RecordedAt, TimeSpan Ttl)
    {
        /// <summary>Gets or sets the age at which the lease is checked next.</summary>
        public TimeSpan NextCheckAge { get; set; } = FirstCheckAge;
    }
}
