using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>
/// Tracks the expiration of entries that have a lifetime. As in Redis (see <c>Lifetimes/remove.lua</c>), each call first removes the
/// expired entries as if a transaction deleted them. Entries that are bound to a lease are removed when the lease becomes invalid.
/// </summary>
internal sealed class MemoryLifetimes(MemoryEntries committed, Lock gate, Func<long> now)
{
    private readonly Dictionary<string, MemoryEnd> _ends = new(StringComparer.Ordinal);
    private readonly SortedSet<(long Time, string Key)> _byTime = new(Comparer<(long Time, string Key)>.Create(CompareExpirations));
    private readonly Dictionary<IEnding, HashSet<string>> _byOwner = [];
    private readonly HashSet<IEnding> _followed = [];

    /// <summary>Returns the time until the next entry with a TTL expires, or null if there is none. The caller must hold the gate.</summary>
    public TimeSpan? NextEnd_NeedsGate(long time) =>
        _byTime.Count > 0 ? TimeSpan.FromMicroseconds(Math.Max(_byTime.Min.Time - time, 1)) : null;

    /// <summary>Returns the expiration time of an entry, or null if it has no TTL. The caller must hold the gate.</summary>
    public long? EndTime_NeedsGate(string key) => _ends.GetValueOrDefault(key)?.Time;

    /// <summary>Sets the expiration of an entry, or clears it if <paramref name="end"/> is null. The caller must hold the gate.</summary>
    public void Set_NeedsGate(string key, MemoryEnd? end)
    {
        if (_ends.Remove(key, out var previous))
            RemoveFromIndexes_NeedsGate(key, previous);
        if (end is null)
            return;

        _ends[key] = end;
        if (end.Time is { } time)
            _byTime.Add((time, key));
        if (end.Owner is not { } owner)
            return;
        if (!_byOwner.TryGetValue(owner, out var keys))
            _byOwner[owner] = keys = new(StringComparer.Ordinal);
        keys.Add(key);
    }

    /// <summary>Removes the expired entries. Call this method before reading anything, while holding the gate.</summary>
    public void RemoveEnded_NeedsGate(MemoryHistory history, long time)
    {
        if (_byTime.Count > 0 && _byTime.Min.Time <= time)
            Remove_NeedsGate(history, [.. _byTime.TakeWhile(expiration => expiration.Time <= time).Select(expiration => expiration.Key)], time);
    }

    /// <summary>
    /// Arranges for the entries of leases and sessions to be removed when those become invalid. Call this method after the entries are
    /// written, without holding a gate.
    /// </summary>
    public void Follow(MemoryHistory history, IEnumerable<IEnding> owners)
    {
        foreach (var owner in owners)
        {
            lock (gate)
            {
                if (!_followed.Add(owner))
                    continue;
            }

            owner.WhenEnded(() => RemoveOf(history, owner));
            if (owner.HasEnded)
                RemoveOf(history, owner);
        }
    }

    private void RemoveOf(MemoryHistory history, IEnding owner)
    {
        var time = now();
        lock (gate)
        {
            _followed.Remove(owner);
            RemoveEnded_NeedsGate(history, time);
            if (_byOwner.TryGetValue(owner, out var keys))
                Remove_NeedsGate(history, [.. keys], time);
        }
    }

    private void RemoveFromIndexes_NeedsGate(string key, MemoryEnd end)
    {
        if (end.Time is { } time)
            _byTime.Remove((time, key));
        if (end.Owner is not { } owner)
            return;
        var keys = _byOwner[owner];
        keys.Remove(key);
        if (keys.Count == 0)
            _byOwner.Remove(owner);
    }

    private static int CompareExpirations((long Time, string Key) left, (long Time, string Key) right) =>
        left.Time == right.Time ? string.CompareOrdinal(left.Key, right.Key) : left.Time.CompareTo(right.Time);

    private void Remove_NeedsGate(MemoryHistory history, IReadOnlyList<string> keys, long time)
    {
        foreach (var some in keys.Chunk(StoreLimits.MaxOperations))
        {
            var step = new MemoryStep(committed, history, this, new HashSet<InMemoryLease>(), new Dictionary<Lifetime, IEnding>(), time);
            step.Commit(step.Execute(new TransactionRequest([], [.. some.Select(Operation.Delete)], [])));
        }
    }
}

/// <summary>Specifies when an entry expires: at a Unix time in microseconds, or together with a lease or session.</summary>
internal sealed record MemoryEnd(long? Time, IEnding? Owner);
