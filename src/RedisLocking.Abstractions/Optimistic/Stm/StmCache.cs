using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RedisLocking.Optimistic;

/// <summary>
/// Caches the entries that software transactional memory (STM) transactions in this process recently read or wrote. A transaction starts with the
/// cached entries and validates them when it commits, which saves the first read. If a cached entry is outdated, the store rejects the commit and
/// returns the current entries, so the transaction needs no more requests than it would without the cache.
/// </summary>
/// <remarks>
/// A cached entry is known to have been current from the revision of its last change to the revision at which it was read. Multiple cached entries
/// form a consistent snapshot if these intervals have a revision in common. See <see cref="StmReads"/>.
/// </remarks>
internal sealed class StmCache(TimeProvider time)
{
    // An older entry has probably changed, and application code shouldn't see a value that has been outdated for a long time.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    // To bound its size, the cache has a current and a previous generation. After this many writes, the current generation replaces the
    // previous one, whose entries are evicted. The two generations contain at most 8 MB of values per store.
    private const int GenerationSize = 2048;
    private const int MaxCachedValueBytes = 2048;

    private static readonly ConditionalWeakTable<IVersionedStore, StmCache> Caches = [];

    private ConcurrentDictionary<StmKey, CachedEntry> _currentGeneration = new();
    private ConcurrentDictionary<StmKey, CachedEntry> _previousGeneration = new();
    private int _setCount;

    /// <summary>Gets the commits in progress.</summary>
    public StmCommits Commits { get; } = new();

    public static StmCache GetOrCreate(IVersionedStore store) => Caches.GetValue(store, static store => new StmCache(store.TimeProvider));

    /// <summary>Gets an entry if it was seen recently.</summary>
    public bool TryGet(StmKey key, [NotNullWhen(true)] out CachedEntry? cached)
    {
        if (!_currentGeneration.TryGetValue(key, out cached) && !_previousGeneration.TryGetValue(key, out cached))
            return false;
        return time.GetElapsedTime(cached.Timestamp) < MaxAge;
    }

    /// <summary>Stores the state that was seen at a revision.</summary>
    public void Set(StmKey key, StmState state, long revision)
    {
        if (state.Entry?.Value.Length > MaxCachedValueBytes)
        {
            Remove(key);
            return;
        }

        _currentGeneration[key] = new CachedEntry(state, revision, time.GetTimestamp());
        var setCount = Interlocked.Increment(ref _setCount);
        if (setCount % GenerationSize == 0)
        {
            _previousGeneration = _currentGeneration;
            _currentGeneration = new();
        }
    }

    /// <summary>Removes the group of an entry from the cache, because writing the entry has changed the version of the group.</summary>
    public void RemoveContainingGroup(string key)
    {
        if (EntryNames.FindGroup(key) is { } group)
            Remove(StmKey.Group(group));
    }

    private void Remove(StmKey key)
    {
        _currentGeneration.TryRemove(key, out _);
        _previousGeneration.TryRemove(key, out _);
    }

    /// <summary>Represents a cached state, with the revision and the timestamp at which it was read.</summary>
    internal sealed record CachedEntry(StmState State, long Revision, long Timestamp)
    {
        /// <summary>Gets the first revision at which the item is known to have had this state.</summary>
        public long FirstRevision => State.ModifyRevision > 0 ? State.ModifyRevision : Revision;
    }
}
