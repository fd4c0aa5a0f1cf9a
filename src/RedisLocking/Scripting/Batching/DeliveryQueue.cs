using System.Collections.Concurrent;

namespace RedisLocking.Scripting;

/// <summary>
/// Delivers received batches on the thread pool. The reply to a release uses the first work item of this queue that gets a thread. Otherwise, a request
/// whose work is done would wait behind the pool's entire backlog again, and an overloaded instance would complete fewer requests in time.
/// </summary>
internal sealed class DeliveryQueue : IThreadPoolWorkItem
{
    private readonly ConcurrentQueue<ScriptBatch> _releases = new();
    private readonly ConcurrentQueue<ScriptBatch> _others = new();

    public void Add(ScriptBatch batch, bool isRelease)
    {
        var batches = isRelease ? _releases : _others;
        batches.Enqueue(batch);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    // A thread runs the continuation that it has queued last first, so the releases come last.
    void IThreadPoolWorkItem.Execute()
    {
        if (_others.TryDequeue(out var other))
            other.DeliverStoredResult();
        while (_releases.TryDequeue(out var release))
            release.DeliverStoredResult();
    }
}
