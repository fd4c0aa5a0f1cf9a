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
    LostLeases lost, IIdempotencyRecords records, LockMetrics metrics, TimeProvider time, ILogger<LossCounter> logger) : BackgroundService
{
    private const int MaxConcurrentCalls = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            foreach (var leases in lost.CollectLost().Chunk(MaxConcurrentCalls))
                await Task.WhenAll(leases.Select(lease => CountAsync(lease, stoppingToken)));
        }
    }

    private async Task CountAsync(LostLease lease, CancellationToken cancellationToken)
    {
        if (!await IsFirstAsync(lease, cancellationToken))
            return;
        metrics.RecordLoss(LeaseKind.GetTagValue(lease.Id), lease.Reason);
        logger.LeaseLost(lease.Id, lease.Name, lease.Owner, lease.Reason);
    }

    private async Task<bool> IsFirstAsync(LostLease lease, CancellationToken cancellationToken)
    {
        // Hash the lease ID, because it contains the owner label, and braces in the label would act as a hash tag.
        var key = $"lost:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lease.Id)), 0, 16)}";
        try
        {
            // The record arbitrates between instances that detect the loss concurrently. The mark stops instances that detect it later.
            var existing = await records.BeginAsync(new RecordEntry(key, Guid.NewGuid().ToByteArray()), RecordTimes.Overlap, cancellationToken);
            if (existing is not null || await records.IsMarkedAsync(key, cancellationToken))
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
