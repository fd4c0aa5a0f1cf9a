using System.Security.Cryptography;
using System.Text;
using RedisLocking.Diagnostics;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Leases;

/// <summary>
/// Counts and logs lost client leases. Every service instance can detect the same loss, so only the first one to record it in the store counts it.
/// </summary>
internal sealed class LossCounter(
    LossDetector lossDetector, IIdempotencyRecords records, LockMetrics metrics, TimeProvider time, ILogger<LossCounter> logger) : BackgroundService
{
    private const int MaxConcurrentCalls = 100;
    private const int KeyHashSizeInBytes = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            foreach (var leases in lossDetector.CollectLost().Chunk(MaxConcurrentCalls))
                await Task.WhenAll(leases.Select(lease => CountAsync(lease, stoppingToken)));
        }
    }

    private async Task CountAsync(LostLease lease, CancellationToken cancellationToken)
    {
        var isFirst = await TryRecordLossAsync(lease, cancellationToken);
        if (!isFirst)
            return;
        metrics.RecordLoss(LeaseKind.GetTagValue(lease.Id), lease.Reason);
        logger.LeaseLost(lease.Id, lease.Name, lease.Owner, lease.Reason);
    }

    /// <summary>Records the loss in the store. Returns false if it's known to have been recorded already.</summary>
    private async Task<bool> TryRecordLossAsync(LostLease lease, CancellationToken cancellationToken)
    {
        // Hash the lease ID, because it contains the owner label, and braces in the label would act as a hash tag.
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(lease.Id));
        var key = $"lost:{Convert.ToHexStringLower(hash, 0, KeyHashSizeInBytes)}";
        try
        {
            // The loss is recorded twice. A short-lived idempotency record, which only one instance can create, handles instances that detect the loss
            // concurrently. A mark, which is a much smaller entry and is retained longer, handles instances that detect it later.
            var entry = new RecordEntry(key, startValue: Guid.NewGuid().ToByteArray());
            var existing = await records.BeginAsync(entry, RecordTimes.Overlap, cancellationToken);
            if (existing is not null)
                return false;

            var isMarked = await records.IsMarkedAsync(key, cancellationToken);
            if (isMarked)
                return false;
            await records.MarkAsync(key, RecordTimes.Retention, cancellationToken);
            return true;
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure) || failure is ObjectDisposedException)
        {
            // Counting a loss twice is less harmful than missing an alert.
            return true;
        }
    }
}
