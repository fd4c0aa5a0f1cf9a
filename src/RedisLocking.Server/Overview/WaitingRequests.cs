using RedisLocking.Core.Locks;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>
/// Tracks the requests in this service instance that are waiting for each lock. In Redis, the waiters of a process share their queue entries, and an
/// entry keeps the label of the caller that created it. Without this class, an operator could see one waiter that has left, while fifty others are waiting.
/// </summary>
internal sealed class WaitingRequests
{
    // The maximum number of queue entries that the lock provider creates for the waiting readers of one process.
    private const int MaxReaderEntries = 64;

    private static readonly string Machine = LeaseIds.GetSafeMachineName();

    private readonly Lock _gate = new();
    private readonly Dictionary<LockName, RequestList> _listsByName = [];
    private readonly TimeProvider _time;
    private readonly bool _isRedis;

    public WaitingRequests(ILockProvider locks, TimeProvider time)
    {
        _time = time;
        if (locks is RedisLockProvider redisLocks)
        {
            _isRedis = true;
            redisLocks.OnQueued = MarkBlocked;
        }
        else if (locks is InMemoryLockProvider inMemoryLocks)
        {
            inMemoryLocks.OnQueued = MarkBlocked;
        }
    }

    /// <summary>Tracks a request while it tries to acquire a lock.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="form">The lock type and mode.</param>
    /// <param name="owner">The owner label of the request.</param>
    /// <param name="acquire">Tries to acquire the lock.</param>
    public async Task<WaitResult> TrackAsync(LockName name, LockForm form, string? owner, Func<ValueTask<LeaseHandle?>> acquire)
    {
        var startedAt = _time.GetTimestamp();
        var (list, node) = Add(name, new Request(form, owner, _time.GetUtcNow()));
        try
        {
            var handle = await acquire();
            return new WaitResult(handle, GetWait(isBlocked: handle is null || list.IsBlocked), IsCanceled: false);
        }
        catch (OperationCanceledException)
        {
            return new WaitResult(Handle: null, GetWait(list.IsBlocked), IsCanceled: true);
        }
        finally
        {
            Remove(name, list, node);
        }

        // The round trip to the store isn't a wait for the lock.
        TimeSpan GetWait(bool isBlocked) => isBlocked ? _time.GetElapsedTime(startedAt) : TimeSpan.Zero;
    }

    /// <summary>Replaces the queue entries of this instance with its waiting requests, in both the number of waiters and the queue.</summary>
    public LockInfo IncludeLocalWaiters(LockInfo info)
    {
        if (!_isRedis || info.Waiters == 0)
            return info;

        var requests = GetRequests(info.Name);
        var waiterCount = info.Waiters + requests.Length - CountLocalEntries(info, requests);

        // A listing doesn't include the queue.
        var queue = info.Queue.Count == 0 ? info.Queue : [.. ReplaceLocalEntries(info.Queue, requests).Take(ILockAdministration.MaxWaiters)];
        return info with { Waiters = waiterCount, Queue = queue };
    }

    /// <summary>Returns how many of the requests have a queue entry in Redis.</summary>
    private static int CountLocalEntries(LockInfo info, Request[] requests)
    {
        var hasWholeQueue = info.Queue.Count == info.Waiters;
        if (hasWholeQueue)
            return Math.Min(info.Queue.Count(IsLocal), requests.Length);

        // The lock provider creates entries in arrival order, and stops at the first request whose form has reached its limit.
        var countsByForm = new Dictionary<LockForm, int>();
        foreach (var request in requests)
        {
            var count = countsByForm.GetValueOrDefault(request.Form);
            if (count == GetMaxEntries(request.Form, info))
                break;
            countsByForm[request.Form] = count + 1;
        }

        return Math.Min(countsByForm.Values.Sum(), info.Waiters);
    }

    private static bool IsLocal(QueuedWaiter entry) => entry.ProcessId == Environment.ProcessId && entry.Machine == Machine;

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
            yield return IsLocal(entry) && remaining.Count > 0 ? ToQueuedWaiter(remaining.Dequeue()) : entry;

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
            return _listsByName.TryGetValue(name, out var list) ? [.. list.Requests] : [];
    }

    private (RequestList List, LinkedListNode<Request> Node) Add(LockName name, Request request)
    {
        lock (_gate)
        {
            if (!_listsByName.TryGetValue(name, out var list))
            {
                list = new RequestList();
                _listsByName.Add(name, list);
            }

            return (list, list.Requests.AddLast(request));
        }
    }

    private void Remove(LockName name, RequestList list, LinkedListNode<Request> node)
    {
        lock (_gate)
        {
            list.Requests.Remove(node);
            if (list.Requests.Count == 0)
                _listsByName.Remove(name);
        }
    }

    private void MarkBlocked(LockName name)
    {
        lock (_gate)
        {
            if (_listsByName.TryGetValue(name, out var list))
                list.IsBlocked = true;
        }
    }

    private sealed record Request(LockForm Form, string? Owner, DateTimeOffset Since);

    /// <summary>Represents the requests for one lock, in arrival order. It's discarded when its last request completes.</summary>
    private sealed class RequestList
    {
        public LinkedList<Request> Requests { get; } = [];

        /// <summary>Gets or sets a value indicating whether a request has found the lock held. Later requests wait behind it, so it applies to all.</summary>
        public bool IsBlocked { get; set; }
    }
}

/// <summary>Represents the result of a request that can wait for a lock.</summary>
/// <param name="Handle">The lease handle, or null if the wait timed out or was canceled.</param>
/// <param name="Waited">How long the request waited, or zero if no other caller held the lock.</param>
/// <param name="IsCanceled">Whether the wait was canceled.</param>
internal sealed record WaitResult(LeaseHandle? Handle, TimeSpan Waited, bool IsCanceled);
