using System.Collections.Concurrent;
using RedisLocking.Server.Events;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Overview;

/// <summary>
/// Counts the requests in this service instance that are waiting for each lock. Only the first waiters of a process have a queue entry in Redis. Without
/// this count, an operator could see a single waiter when fifty requests are waiting.
/// </summary>
internal sealed class WaitingRequests(StoreKind store)
{
    // The maximum number of queue entries that the lock provider creates for the waiting readers of one process.
    private const int MaxReaderEntries = 64;

    private readonly ConcurrentDictionary<(string Name, LockForm Form), int> _counts = [];

    /// <summary>Counts a request until the returned object is disposed.</summary>
    public IDisposable Add(LockName name, LockForm form)
    {
        var key = (name.Value, form);
        _counts.AddOrUpdate(key, 1, (_, count) => count + 1);
        return new Registration(this, key);
    }

    /// <summary>Adds the requests of this instance that have no queue entry in Redis to the number of waiters.</summary>
    public LockInfo IncludeLocalWaiters(LockInfo info)
    {
        if (!store.IsRedis || info.Waiters == 0)
            return info;

        // For a reader-writer lock, this is a lower bound: requests that are queued behind one without an entry have no entry either.
        var withoutEntry = CountWithoutEntry(info.Name, LockForm.Mutex, maxEntries: 1)
            + CountWithoutEntry(info.Name, LockForm.Election, maxEntries: 1)
            + CountWithoutEntry(info.Name, LockForm.Semaphore, info.Permits ?? int.MaxValue)
            + CountWithoutEntry(info.Name, LockForm.Write, maxEntries: 1)
            + CountWithoutEntry(info.Name, LockForm.Read, MaxReaderEntries);
        return info with { Waiters = info.Waiters + withoutEntry };
    }

    private int CountWithoutEntry(LockName name, LockForm form, int maxEntries)
    {
        var requestCount = _counts.GetValueOrDefault((name.Value, form));
        return Math.Max(0, requestCount - maxEntries);
    }

    private void Remove((string Name, LockForm Form) key)
    {
        // Retry if another thread changes the count between the read and the update.
        while (_counts.TryGetValue(key, out var count))
        {
            bool isUpdated;
            if (count > 1)
                isUpdated = _counts.TryUpdate(key, count - 1, count);
            else
                isUpdated = _counts.TryRemove(KeyValuePair.Create(key, count));

            if (isUpdated)
                return;
        }
    }

    private sealed class Registration(WaitingRequests requests, (string Name, LockForm Form) key) : IDisposable
    {
        public void Dispose() => requests.Remove(key);
    }
}
