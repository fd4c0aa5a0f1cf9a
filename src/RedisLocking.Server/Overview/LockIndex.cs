using System.Collections.Concurrent;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>
/// Caches the names and holders of all held locks, so that searching and sorting don't call the store. Polls and events update the index, so it can be
/// briefly out of date. The locks in a response are therefore read from the store.
/// </summary>
/// <remarks>The index is populated only while clients use it. It's lock-free, because events are reported while requests are being served.</remarks>
internal sealed class LockIndex(TimeProvider time) : ILockObserver
{
    /// <summary>The maximum number of locks, which use about 50 MB. If there are more, the index contains those that a poll finds first.</summary>
    public const int MostLocks = 250_000;

    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, IndexedLock> _locks = new(StringComparer.Ordinal);
    private long _wantedUntil;

    /// <summary>Gets the start time of the last finished poll, or null if no poll has finished.</summary>
    public DateTimeOffset? ReadAt { get; private set; }

    /// <summary>Gets a value indicating whether the index contains all locks that the last poll found.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Gets a value indicating whether a client has used the index recently.</summary>
    public bool IsWanted => time.GetUtcNow().Ticks < Volatile.Read(ref _wantedUntil);

    /// <summary>Records that a client is using the index.</summary>
    public void Want() => Volatile.Write(ref _wantedUntil, (time.GetUtcNow() + Memory).Ticks);

    public void Observe(LockEvent one)
    {
        if (!IsWanted)
            return;
        switch (one.Type)
        {
            case LockEventType.Granted or LockEventType.HandedOff when _locks.Count < MostLocks:
                _locks.AddOrUpdate(
                    one.Name, (_, grant) => Of(grant, before: null), (_, before, grant) => Of(grant, before),
                    one);
                break;

            case LockEventType.Forced:
                Forget(one.Name);
                break;

            case LockEventType.Released or LockEventType.Expired when _locks.TryGetValue(one.Name, out var held):
                if (held.Holders > 1)
                    _locks.TryUpdate(one.Name, held with { Holders = held.Holders - 1 }, held);
                else
                    _locks.TryRemove(KeyValuePair.Create(one.Name, held));
                break;
        }
    }

    /// <summary>Updates a lock with its state in the store.</summary>
    public void See(LockInfo one) => _locks[one.Name.Value] = IndexedLock.Of(one, time.GetUtcNow());

    /// <summary>Removes a lock that has no holders and no waiters in the store.</summary>
    public void Forget(string name) => _locks.TryRemove(name, out _);

    /// <summary>Gets the number of waiters for each lock that has any.</summary>
    public IReadOnlyDictionary<string, int> WaitedFor { get; private set; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>Updates the locks that have waiters, and resets the waiter count of the locks that no longer have any.</summary>
    public void SeeWaitedFor(IReadOnlyCollection<LockInfo> locks)
    {
        foreach (var one in locks)
            See(one);
        var waitedFor = locks.ToDictionary(one => one.Name.Value, one => one.Waiters, StringComparer.Ordinal);
        foreach (var name in WaitedFor.Keys)
        {
            if (!waitedFor.ContainsKey(name) && _locks.TryGetValue(name, out var before))
                _locks.TryUpdate(name, before with { Waiters = 0 }, before);
        }

        WaitedFor = waitedFor;
    }

    /// <summary>Completes a poll. Removes the locks that neither the poll nor an event has reported since the poll started.</summary>
    /// <param name="began">The time when the poll started.</param>
    /// <param name="isComplete">Whether the poll read all locks.</param>
    public void Settle(DateTimeOffset began, bool isComplete)
    {
        foreach (var pair in _locks)
        {
            if (pair.Value.SeenAt < began)
                _locks.TryRemove(pair);
        }

        ReadAt = began;
        IsComplete = isComplete;
    }

    public void Clear()
    {
        ReadAt = null;
        IsComplete = false;
        _locks.Clear();
    }

    /// <summary>Finds the locks that match a filter. Returns their count, the first <paramref name="most"/> in the given order, and their groups.</summary>
    public FoundLocks Find(LockFilter filter, IComparer<IndexedLock> order, int most)
    {
        // Use a bounded heap whose root is the worst match so far. Sorting all matches would be much slower.
        var count = 0;
        var waiters = 0;
        var first = new PriorityQueue<IndexedLock, IndexedLock>(Comparer<IndexedLock>.Create((left, right) => order.Compare(right, left)));
        var groups = new LockGroups(filter.Prefix.Length);
        foreach (var (_, one) in _locks)
        {
            if (!filter.Includes(one))
                continue;
            count++;
            waiters += one.Waiters;
            groups.Add(one);
            if (first.Count < most)
                first.Enqueue(one, one);
            else
                first.EnqueueDequeue(one, one);
        }

        return new FoundLocks(count, waiters, [.. first.UnorderedItems.Select(item => item.Element).Order(order)], groups.Largest(most));
    }

    private IndexedLock Of(LockEvent grant, IndexedLock? before)
    {
        var since = before is null || grant.IsExclusive ? grant.At : before.Since;
        var holders = grant.IsExclusive ? 1 : (before?.Holders ?? 0) + 1;
        return new(grant.Name, grant.Owner ?? "", since, holders, before?.Waiters ?? 0, time.GetUtcNow());
    }
}

/// <summary>Represents the result of a search.</summary>
/// <param name="Count">The number of locks.</param>
/// <param name="Waiters">The number of waiters for these locks.</param>
/// <param name="First">The first locks in the order of the search.</param>
/// <param name="Groups">The top groups, ordered by the number of waiters and then by the number of locks.</param>
internal sealed record FoundLocks(int Count, int Waiters, IReadOnlyList<IndexedLock> First, IReadOnlyList<LockGroup> Groups);
