using System.Collections.Concurrent;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Replaces the record of a grant by a mark when its lease has ended, because a repetition then only needs to be told that. So the
/// records in the store follow the locks that are held.
/// </summary>
/// <remarks>
/// The replica that has granted a lease watches it. It hears of a release at any replica at once. It finds every other end by a check
/// whenever the age of the lease has doubled. If the replica stops, its records stay for their whole time, which costs only memory.
/// </remarks>
internal sealed class GrantRecords(IIdempotencyRecords records, ILockProvider locks, TimeProvider time) : BackgroundService, ILockObserver
{
    private const int CallsAtOnce = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstCheck = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Grant> _byLeaseId = new(StringComparer.Ordinal);

    /// <summary>Watches the lease of a record that was just written, for as long as the record lasts.</summary>
    public void Watch(LeaseHandle handle, StoredOutcome outcome, TimeSpan lasts) =>
        _byLeaseId[locks.Attach(handle).LeaseId] = new Grant(handle, outcome, time.GetTimestamp(), lasts);

    public void Observe(LockEvent one)
    {
        if (one is { Type: LockEventType.Released, LeaseId: { } id } && _byLeaseId.TryRemove(id, out var grant))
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
                // The mark comes first, so that a repetition finds at least one of the two.
                var left = grant.Lasts - age;
                await records.MarkAsync(grant.Outcome.Key, left < RecordTimes.Remembered ? left : RecordTimes.Remembered, stopping);
                await records.ShortenAsync(grant.Outcome, RecordTimes.Overlap, stopping);
                _byLeaseId.TryRemove(leaseId, out _);
            }
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is LockUnavailableException or ObjectDisposedException)
        {
            _byLeaseId[leaseId] = grant; // The next check tries again.
        }
    }

    private TimeSpan AgeOf(Grant grant) => time.GetElapsedTime(grant.Recorded);

    private sealed record Grant(LeaseHandle Handle, StoredOutcome Outcome, long Recorded, TimeSpan Lasts)
    {
        /// <summary>The age at which the lease is checked next.</summary>
        public TimeSpan CheckAt { get; set; } = FirstCheck;
    }
}
