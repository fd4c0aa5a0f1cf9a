using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>
/// Tracks the expiration of entries that have a lifetime. As in Redis (see <c>Lifetimes/remove.lua</c>), each operation that accesses entries first removes
/// the expired ones as if a transaction deleted them. Entries that are bound to a lease or session, called their owner, are removed when it becomes invalid.
/// Timestamps are Unix times in microseconds. The gate is the lock that guards the store's state.
/// </summary>
internal sealed class MemoryLifetimes(MemoryEntries committed, Lock gate, Func<long> getUnixMicroseconds)
{
    private readonly Dictionary<string, MemoryExpiration> _expirations = new(StringComparer.Ordinal);
    private readonly SortedSet<(long Time, string Key)> _byTime = new(Comparer<(long Time, string Key)>.Create(CompareExpirations));
    private readonly Dictionary<ILifetimeOwner, HashSet<string>> _byOwner = [];
    private readonly HashSet<ILifetimeOwner> _trackedOwners = [];

    /// <summary>Returns the time until the next entry with a TTL expires, or null if there is none. The caller must hold the gate.</summary>
    public TimeSpan? GetTimeUntilNextExpiration_NeedsGate(long now) =>
        _byTime.Count > 0 ? TimeSpan.FromMicroseconds(Math.Max(_byTime.Min.Time - now, 1)) : null;

    /// <summary>Returns the expiration time of an entry, or null if it has no TTL. The caller must hold the gate.</summary>
    public long? GetExpirationTime_NeedsGate(string key) => _expirations.GetValueOrDefault(key)?.Time;

    /// <summary>Sets the expiration of an entry, or clears it if <paramref name="expiration"/> is null. The caller must hold the gate.</summary>
    public void Set_NeedsGate(string key, MemoryExpiration? expiration)
    {
        if (_expirations.Remove(key, out var previous))
            RemoveFromIndexes_NeedsGate(key, previous);
        if (expiration is null)
            return;

        _expirations[key] = expiration;
        if (expiration.Time is { } time)
            _byTime.Add((time, key));
        if (expiration.Owner is not { } owner)
            return;
        if (!_byOwner.TryGetValue(owner, out var keys))
        {
            keys = new(StringComparer.Ordinal);
            _byOwner[owner] = keys;
        }

        keys.Add(key);
    }

    /// <summary>Removes the expired entries. Every read of the store must do this first.</summary>
    public void RemoveExpired_NeedsGate(MemoryHistory history, long now)
    {
        var hasExpiredEntries = _byTime.Count > 0 && _byTime.Min.Time <= now;
        if (!hasExpiredEntries)
            return;

        var expired = _byTime.TakeWhile(expiration => expiration.Time <= now);
        DeleteEntries_NeedsGate(history, [.. expired.Select(expiration => expiration.Key)], now);
    }

    /// <summary>
    /// Registers callbacks that remove the entries of each lease or session when it becomes invalid. The entries must already be written, and
    /// the caller must not hold a gate.
    /// </summary>
    public void Track(MemoryHistory history, IEnumerable<ILifetimeOwner> owners)
    {
        foreach (var owner in owners)
        {
            lock (gate)
            {
                if (!_trackedOwners.Add(owner))
                    continue;
            }

            owner.RegisterEndCallback(() => RemoveOwnedEntries(history, owner));
            if (owner.HasEnded)
                RemoveOwnedEntries(history, owner);
        }
    }

    private void RemoveOwnedEntries(MemoryHistory history, ILifetimeOwner owner)
    {
        var now = getUnixMicroseconds();
        lock (gate)
        {
            _trackedOwners.Remove(owner);
            RemoveExpired_NeedsGate(history, now);
            if (_byOwner.TryGetValue(owner, out var keys))
                DeleteEntries_NeedsGate(history, [.. keys], now);
        }
    }

    private void RemoveFromIndexes_NeedsGate(string key, MemoryExpiration expiration)
    {
        if (expiration.Time is { } time)
            _byTime.Remove((time, key));
        if (expiration.Owner is not { } owner)
            return;
        var keys = _byOwner[owner];
        keys.Remove(key);
        if (keys.Count == 0)
            _byOwner.Remove(owner);
    }

    private static int CompareExpirations((long Time, string Key) left, (long Time, string Key) right) =>
        left.Time == right.Time ? string.CompareOrdinal(left.Key, right.Key) : left.Time.CompareTo(right.Time);

    private void DeleteEntries_NeedsGate(MemoryHistory history, IReadOnlyList<string> keys, long now)
    {
        foreach (var batch in keys.Chunk(StoreLimits.MaxOperations))
        {
            var transaction = new MemoryTransaction(committed, history, this, new HashSet<InMemoryLease>(), new Dictionary<Lifetime, ILifetimeOwner>(), now);
            var reply = transaction.Execute(new TransactionRequest([], [.. batch.Select(Operation.Delete)], []));
            transaction.Commit(reply);
        }
    }
}

/// <summary>Specifies when an entry expires: at a Unix time in microseconds, or together with a lease or session.</summary>
internal sealed record MemoryExpiration(long? Time, ILifetimeOwner? Owner);
