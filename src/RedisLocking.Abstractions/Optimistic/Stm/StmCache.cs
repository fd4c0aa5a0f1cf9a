using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// Caches the entries that transactions of this process have recently read or written. A transaction starts with the
/// cached entries, and its commit checks them. This saves the first read. If a cached entry is outdated, the store
/// refuses the commit and returns the current entries, so this takes no more requests than reading first.
/// </summary>
/// <remarks>
/// An entry that was seen at one revision had the same value at every revision since its last change. Cached entries can
/// therefore be combined if there is a revision that lies in the span of each. See <see cref="StmReads"/>.
/// </remarks>
internal sealed class StmCache(TimeProvider time)
{
    // An older entry has probably changed, and a body should not see a value that is long outdated.
    private static readonly TimeSpan Freshness = TimeSpan.FromSeconds(1);

    // A generation ends after this many entries. Two generations take at most 8 MB per store.
    private const int GenerationSize = 2048;
    private const int MaxValueBytes = 2048;

    private static readonly ConditionalWeakTable<IVersionedStore, StmCache> Caches = [];

    private ConcurrentDictionary<StmKey, CachedEntry> _young = new();
    private ConcurrentDictionary<StmKey, CachedEntry> _old = new();
    private int _count;

    /// <summary>The commits in progress.</summary>
    public StmCommits Commits { get; } = new();

    public static StmCache Of(IVersionedStore store) => Caches.GetValue(store, static store => new StmCache(store.TimeProvider));

    /// <summary>Gets an entry if it was seen recently.</summary>
    public bool TryGet(StmKey key, [NotNullWhen(true)] out CachedEntry? cached) =>
        (_young.TryGetValue(key, out cached) || _old.TryGetValue(key, out cached)) && time.GetElapsedTime(cached.At) < Freshness;

    /// <summary>Stores the state that was seen at a revision.</summary>
    public void Set(StmKey key, StmState state, long revision)
    {
        if (state.Entry?.Value.Length > MaxValueBytes)
        {
            Remove(key);
            return;
        }

        _young[key] = new CachedEntry(state, revision, time.GetTimestamp());
        if (Interlocked.Increment(ref _count) % GenerationSize == 0)
            (_old, _young) = (_young, new());
    }

    /// <summary>An entry was written, which has changed the version of its group.</summary>
    public void RemoveGroupOf(string key)
    {
        if (EntryNames.GroupOf(key) is { } group)
            Remove(StmKey.Group(group));
    }

    private void Remove(StmKey key)
    {
        _young.TryRemove(key, out _);
        _old.TryRemove(key, out _);
    }

    /// <summary>A state, the revision at which it was seen, and the time.</summary>
    internal sealed record CachedEntry(StmState State, long Revision, long At)
    {
        /// <summary>The first revision at which it had this state.</summary>
        public long From => State.ModifyRevision > 0 ? State.ModifyRevision : Revision;
    }
}
