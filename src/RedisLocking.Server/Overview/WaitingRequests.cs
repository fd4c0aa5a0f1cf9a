using RedisLocking.Core.Locks;
using RedisLocking.Server.Events;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Overview;

/// <summary>
/// Tracks the requests in this service instance that are waiting for each lock. In Redis, the waiters of a process share their queue entries, and an
/// entry keeps the label of the caller that created it. Without this class, an operator could see one waiter that has left, while fifty others are waiting.
/// </summary>
internal sealed class WaitingRequests(StoreKind store, TimeProvider time)
{
    // The maximum number of queue entries that the lock provider creates for the waiting readers of one process.
    private const int MaxReaderEntries = 64;

    private static readonly string Machine = LeaseIds.GetSafeMachineName();

    private readonly Lock _gate = new();
    private readonly Dictionary<LockName, LinkedList<Request>> _requestsByName = [];

    /// <summary>Tracks a request until the returned object is disposed.</summary>
    public IDisposable Add(LockName name, LockForm form, string? owner)
    {
        lock (_gate)
        {
            if (!_requestsByName.TryGetValue(name, out var requests))
            {
                requests = [];
                _requestsByName.Add(name, requests);
            }

            return new Registration(this, name, requests.AddLast(new Request(form, owner, time.GetUtcNow())));
        }
    }

    /// <summary>Replaces the queue entries of this instance with its waiting requests, in both the number of waiters and the queue.</summary>
    public LockInfo IncludeLocalWaiters(LockInfo info)
    {
        if (!store.IsRedis || info.Waiters == 0)
            return info;

        // For a reader-writer lock, this is a lower bound: requests that are queued behind one without an entry have no entry either.
        var requests = GetRequests(info.Name);
        var withoutEntry = requests.CountBy(request => request.Form).Sum(pair => Math.Max(0, pair.Value - GetMaxEntries(pair.Key, info)));

        // A listing doesn't include the queue.
        var queue = info.Queue.Count == 0 ? info.Queue : [.. ReplaceLocalEntries(info.Queue, requests).Take(ILockAdministration.MaxWaiters)];
        return info with { Waiters = info.Waiters + withoutEntry, Queue = queue };
    }

    private static int GetMaxEntries(LockForm form, LockInfo info) => form switch
    {
        LockForm.Semaphore => info.Permits ?? int.MaxValue,
        LockForm.Read => MaxReaderEntries,
        _ => 1,
    };

    /// <summary>Assigns the entries of this instance to its oldest requests. The other requests come last, because they don't have an entry yet.</summary>
    private static IEnumerable<QueuedWaiter> ReplaceLocalEntries(IReadOnlyList<QueuedWaiter> entries, Request[] requests)
    {
        var remaining = new Queue<Request>(requests);
        foreach (var entry in entries)
        {
            var isLocal = entry.ProcessId == Environment.ProcessId && entry.Machine == Machine;
            yield return isLocal && remaining.Count > 0 ? ToQueuedWaiter(remaining.Dequeue()) : entry;
        }

        foreach (var request in remaining)
            yield return ToQueuedWaiter(request);
    }

    private static QueuedWaiter ToQueuedWaiter(Request request)
    {
        LockMode? mode = request.Form switch { LockForm.Read => LockMode.Read, LockForm.Write => LockMode.Write, _ => null };
        return new QueuedWaiter(request.Owner, Machine, Environment.ProcessId, mode, request.Since);
    }

    private Request[] GetRequests(LockName name)
    {
        lock (_gate)
            return _requestsByName.TryGetValue(name, out var requests) ? [.. requests] : [];
    }

    private void Remove(LockName name, LinkedListNode<Request> node)
    {
        lock (_gate)
        {
            var requests = _requestsByName[name];
            requests.Remove(node);
            if (requests.Count == 0)
                _requestsByName.Remove(name);
        }
    }

    private sealed record Request(LockForm Form, string? Owner, DateTimeOffset Since);

    private sealed class Registration(WaitingRequests requests, LockName name, LinkedListNode<Request> node) : IDisposable
    {
        public void Dispose() => requests.Remove(name, node);
    }
}
