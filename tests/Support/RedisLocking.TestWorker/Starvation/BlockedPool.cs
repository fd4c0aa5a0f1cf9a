namespace RedisLocking.TestWorker.Starvation;

/// <summary>Blocks every thread that the thread pool has, and those that it adds meanwhile, until it is disposed.</summary>
internal sealed class BlockedPool : IDisposable
{
    private const int Requests = 400;

    private readonly ManualResetEventSlim _release = new();

    public BlockedPool()
    {
        for (var request = 0; request < Requests; request++)
            ThreadPool.UnsafeQueueUserWorkItem(static release => ((ManualResetEventSlim)release!).Wait(), _release);
    }

    // Those that have not begun yet still look at it, so it stays.
    public void Dispose() => _release.Set();
}
