namespace RedisLocking.Server.Limits;

/// <summary>
/// Returns memory to the operating system after a burst of requests. The garbage collector runs only when memory is allocated, so an idle service would
/// otherwise retain its peak memory.
/// </summary>
internal sealed class MemoryReturn(TimeProvider time) : BackgroundService
{
    private const long QuietBytes = 8 * 1024 * 1024;
    private const long WorthwhileBytes = 16 * 1024 * 1024;

    // Collect for more than a minute, because a collection trims only the pooled buffers that have been unused for a minute.
    private const int CollectionsAfterABurst = 7;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var allocated = GC.GetTotalAllocatedBytes();
        var sinceLast = 0L;
        var left = 0;
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var now = GC.GetTotalAllocatedBytes();
            var lately = now - allocated;
            allocated = now;
            sinceLast += lately;
            if (sinceLast >= WorthwhileBytes)
                left = CollectionsAfterABurst;
            if (left == 0 || lately >= QuietBytes)
                continue;
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            left--;
            sinceLast = 0;
        }
    }
}
