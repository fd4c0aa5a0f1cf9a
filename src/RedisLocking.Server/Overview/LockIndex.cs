using System.Collections.Concurrent;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>
/// Caches the names and holders of the held locks, so that searching and sorting don't call the store. Polls of the store and lock events update the index,
/// so it can be briefly out of date. The locks that a search selects are therefore read again from the store, which also updates their entries.
/// </summary>
/// <remarks>The index is populated only while clients use it. It's lock-free, because events are reported while requests are being served.</remarks>
internal sealed class LockIndex(TimeProvider time) : ILockObserver
{
    /// <summary>The maximum number of locks, which use about 50 MB. If there are more, the index contains those that a poll finds first.</summary>
    public const int MaxLocks = 250_000;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, IndexedLock> _locks = new(StringComparer.Ordinal);
    private long _inUseUntilTicks;

    /// <summary>Gets the start time of the last finished poll, or null if no poll has finished.</summary>
    public DateTimeOffset? ReadAt { get; private set; }

    /// <summary>Gets a value indicating whether the index contains all locks that the last poll found.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Gets a value indicating whether a client has used the index recently.</summary>
    public bool IsInUse => time.GetUtcNow().Ticks < Volatile.Read(ref _inUseUntilTicks);

    /// <summary>Gets the number of waiters for each lock that has any.</summary>
    public IReadOnlyDictionary<string, int> WaiterCounts { get; private set; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>Records that a client is using the index.</summary>
    public void MarkInUse() => Volatile.Write(ref _inUseUntilTicks, (time.GetUtcNow() + IdleTimeout).Ticks);

    public void Observe(LockEvent lockEvent)
    {
        if (!IsInUse)
            return;
        switch (lockEvent.Type)
        {
            case LockEventType.Granted or LockEventType.HandedOff:
                AddHolder(lockEvent);
                break;

            case LockEventType.Forced:
                Remove(lockEvent.Name);
                break;

            case LockEventType.Released or LockEventType.Expired or LockEventType.Ended:
                RemoveHolder(lockEvent.Name);
                break;
        }
    }

    /// <summary>Updates a lock with its state in the store.</summary>
    public void Update(LockInfo info) => _locks[info.Name.Value] = IndexedLock.From(info, time.GetUtcNow());

    /// <summary>Removes a lock that has no holders and no waiters in the store.</summary>
    public void Remove(string name) => _locks.TryRemove(name, out _);

    /// <summary>Updates the locks that have waiters, and resets the waiter count of the locks that no longer have any.</summary>
    public void UpdateWaiters(IReadOnlyCollection<LockInfo> locks)
    {
        foreach (var info in locks)
            Update(info);
        var waiterCounts = locks.ToDictionary(info => info.Name.Value, info => info.Waiters, StringComparer.Ordinal);
        foreach (var name in WaiterCounts.Keys)
        {
            if (!waiterCounts.ContainsKey(name) && _locks.TryGetValue(name, out var previous))
                _locks.TryUpdate(name, previous with { Waiters = 0 }, previous);
        }

        WaiterCounts = waiterCounts;
    }

    /// <summary>Completes a poll. Removes the locks that neither the poll nor an event has reported since the poll started.</summary>
    /// <param name="startedAt">The time when the poll started.</param>
    /// <param name="isComplete">Whether the poll read all locks.</param>
    public void CompletePoll(DateTimeOffset startedAt, bool isComplete)
    {
        foreach (var pair in _locks)
        {
            if (pair.Value.SeenAt < startedAt)
                _locks.TryRemove(pair);
        }

        ReadAt = startedAt;
        IsComplete = isComplete;
    }

    public void Clear()
    {
        ReadAt = null;
        IsComplete = false;
        _locks.Clear();
    }

    /// <summary>Finds the locks that match a filter. Returns their count, the first <paramref name="maxCount"/> in the given order, and their groups.</summary>
    public LockSearchResult Find(LockFilter filter, IComparer<IndexedLock> order, int maxCount)
    {
        var count = 0;
        var waiters = 0;

        // Use a bounded heap whose root is the worst match so far. Sorting all matches would be much slower.
        var reverseOrder = Comparer<IndexedLock>.Create((left, right) => order.Compare(right, left));
        var top = new PriorityQueue<IndexedLock, IndexedLock>(reverseOrder);
        var groups = new LockGroups(filter.Prefix.Length);
        foreach (var (_, entry) in _locks)
        {
            if (!filter.Includes(entry))
                continue;
            count++;
            waiters += entry.Waiters;
            groups.Add(entry);
            if (top.Count < maxCount)
                top.Enqueue(entry, entry);
            else
                top.EnqueueDequeue(entry, entry);
        }

        var firstLocks = top.UnorderedItems.Select(item => item.Element).Order(order);
        return new LockSearchResult(count, waiters, [.. firstLocks], groups.GetTop(maxCount), groups.Count);
    }

    private void AddHolder(LockEvent lockEvent)
    {
        if (_locks.Count >= MaxLocks)
            return;

        _locks.AddOrUpdate(
            lockEvent.Name,
            (_, acquisition) => CreateEntry(acquisition, previous: null),
            (_, previous, acquisition) => CreateEntry(acquisition, previous),
            lockEvent);
    }

    private void RemoveHolder(string name)
    {
        if (!_locks.TryGetValue(name, out var entry))
            return;

        // If the entry has changed concurrently, the update isn't retried, because the next poll corrects it.
        if (entry.HolderCount > 1)
            _locks.TryUpdate(name, entry with { HolderCount = entry.HolderCount - 1 }, entry);
        else
            _locks.TryRemove(KeyValuePair.Create(name, entry));
    }

    private IndexedLock CreateEntry(LockEvent acquisition, IndexedLock? previous)
    {
        var since = acquisition.At;
        var holderCount = 1;
        if (previous is not null && !acquisition.IsExclusive)
        {
            // The new holder shares the lock with the previous ones.
            since = previous.Since;
            holderCount += previous.HolderCount;
        }

        return new(acquisition.Name, acquisition.Owner ?? "", since, holderCount, previous?.Waiters ?? 0, time.GetUtcNow());
    }
}

/// <summary>Represents the result of a search.</summary>
/// <param name="Count">The number of locks.</param>
/// <param name="Waiters">The number of waiters for these locks.</param>
/// <param name="FirstLocks">The first locks in the order of the search.</param>
/// <param name="Groups">The top groups, ordered by the number of waiters and then by the number of locks.</param>
/// <param name="GroupCount">The number of groups, including those that <paramref name="Groups"/> omits.</param>
internal sealed record LockSearchResult(int Count, int Waiters, IReadOnlyList<IndexedLock> FirstLocks, IReadOnlyList<LockGroup> Groups, int GroupCount);
