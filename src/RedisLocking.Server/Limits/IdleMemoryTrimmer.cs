namespace RedisLocking.Server.Limits;

/// <summary>
/// Returns memory to the operating system after a burst of requests. The garbage collector runs only when memory is allocated, so an idle service would
/// otherwise retain its peak memory.
/// </summary>
internal sealed class IdleMemoryTrimmer(TimeProvider time) : BackgroundService
{
    // The service is idle if it allocates less than this in one interval.
    private const long IdleThresholdBytes = 8 * 1024 * 1024;

    // A burst has occurred if the service has allocated at least this much since the last forced collection.
    private const long BurstThresholdBytes = 16 * 1024 * 1024;

    // Collect for more than a minute, because a collection trims only the pooled buffers that have been unused for a minute.
    private const int CollectionsAfterBurst = 7;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var previousTotalAllocated = GC.GetTotalAllocatedBytes();
        var allocatedSinceCollection = 0L;
        var remainingCollections = 0;
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var totalAllocated = GC.GetTotalAllocatedBytes();
            var allocatedInInterval = totalAllocated - previousTotalAllocated;
            previousTotalAllocated = totalAllocated;
            allocatedSinceCollection += allocatedInInterval;
            if (allocatedSinceCollection >= BurstThresholdBytes)
                remainingCollections = CollectionsAfterBurst;

            var isIdle = allocatedInInterval < IdleThresholdBytes;
            if (remainingCollections == 0 || !isIdle)
                continue;
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            remainingCollections--;
            allocatedSinceCollection = 0;
        }
    }
}
