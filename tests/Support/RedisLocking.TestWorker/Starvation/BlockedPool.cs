namespace RedisLocking.TestWorker.Starvation;

/// <summary>Blocks all thread pool threads, including newly added threads, until it's disposed.</summary>
internal sealed class BlockedPool : IDisposable
{
    private const int WorkItemCount = 400;

    private readonly ManualResetEventSlim _release = new();

    public BlockedPool()
    {
        for (var index = 0; index < WorkItemCount; index++)
            ThreadPool.UnsafeQueueUserWorkItem(static release => ((ManualResetEventSlim)release!).Wait(), _release);
    }

    // Don't dispose the event, because work items that haven't started yet still wait on it.
    public void Dispose() => _release.Set();
}
