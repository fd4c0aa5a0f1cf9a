namespace RedisLocking.Optimistic;

/// <content>
/// Reads entries at the snapshot isolation levels, where all states that an attempt has loaded (its known entries) must belong to one revision of
/// the store. A new key is taken from the cache, added to the existing snapshot, or read by a request that advances the snapshot.
/// </content>
internal sealed partial class StmReads
{
    // If at most this many keys are known, each read request also validates all of them, because that is cheaper than risking a second round trip.
    private const int MaxEagerlyValidatedKeys = 8;

    // The known key with the highest modify revision, or null if it hasn't been determined since the last validation.
    private StmKey? _newestKey;

    private async ValueTask ReadAtOneRevisionAsync(IReadOnlyList<StmKey> keys, CancellationToken cancellationToken)
    {
        var unknown = GetUnknown(keys);
        if (_known.Count + unknown.Count > StoreLimits.MaxOperations)
            RemoveUnusedKeys(keys);
        if (_canUseCache)
            unknown = await AddFromCacheAsync(unknown, cancellationToken).ConfigureAwait(false);
        if (unknown.Count == 0)
            return;

        if (_known.Count == 0)
        {
            await FetchAsync(unknown, cancellationToken).ConfigureAwait(false);
            return;
        }

        // A large snapshot is expensive to validate, so first try to add the keys without validation. That isn't possible if cached entries still
        // need to be confirmed, or for a sequence, which has no revision that would show whether it has changed since the snapshot.
        var isSequence = unknown[0].Kind == OperationKind.Next;
        var canSkipValidation = _known.Count > MaxEagerlyValidatedKeys && !IsUnconfirmed && !isSequence;
        if (canSkipValidation)
        {
            var isAdded = await TryAddToSnapshotAsync(unknown, cancellationToken).ConfigureAwait(false);
            if (isAdded)
                return;
        }

        await AdvanceSnapshotAsync(unknown, cancellationToken).ConfigureAwait(false);
    }

    // Keys that only previous attempts have read must not count toward the size limit of a request.
    private void RemoveUnusedKeys(IReadOnlyList<StmKey> requested)
    {
        foreach (var key in _known.Keys.Except(_readByBody).Except(requested).ToList())
            _known.Remove(key);
        _newestKey = null;
    }

    /// <summary>Adds the keys that are available from the cache, and returns the others.</summary>
    private async ValueTask<List<StmKey>> AddFromCacheAsync(List<StmKey> keys, CancellationToken cancellationToken)
    {
        var uncached = new List<StmKey>();
        foreach (var key in keys)
        {
            // If another transaction in this process is committing this entry, the cached state will probably become outdated, so wait for the commit.
            await _cache.Commits.WaitForWriterAsync(key).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!TryAddFromCache(key))
                uncached.Add(key);
        }

        return uncached;
    }

    private bool TryAddFromCache(StmKey key)
    {
        if (!_cache.TryGet(key, out var cached) || cached.State.RequestedRange != key.Range)
            return false;
        // The cached states form a snapshot only if there is a revision at which all of them were current.
        var validFrom = Math.Max(_cachedValidFrom, cached.FirstRevision);
        var validUntil = _known.Count == 0 ? cached.Revision : Math.Min(_revision, cached.Revision);
        if (validFrom > validUntil)
            return false;

        _cachedValidFrom = validFrom;
        _revision = validUntil;
        HasUsedCache = true;
        IsUnconfirmed = true;
        _known[key] = cached.State;
        return true;
    }

    /// <summary>Reads keys and adds them to the snapshot without validating all known entries, which keeps the request small.</summary>
    /// <returns>False if a key might have had a different state at the snapshot's revision. No key is added in that case.</returns>
    private async ValueTask<bool> TryAddToSnapshotAsync(List<StmKey> keys, CancellationToken cancellationToken)
    {
        // Revisions are comparable only within one hash slot, and only if the store hasn't lost writes in a failover or a flush. The request checks both
        // conditions by comparing the most recently modified known key. The store rejects the request if that key is in a different slot, and the
        // comparison fails if that key's write was lost, unless the key was written again. The comparison accepts newer states, because an exact comparison
        // would fail whenever that key changes, which could restart the transaction.
        var newest = _newestKey ?? FindNewestKey();
        if (newest.Kind == OperationKind.Next)
            return false;

        var request = new TransactionRequest([newest.CreateNotOlderComparison(_known[newest])], GetReadOperations(keys), []);
        var reply = await _store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        if (!reply.Succeeded || reply.Revision < _revision)
            return false;

        var states = keys.Zip(reply.Replies, (key, result) => key.GetState(result)).ToList();
        if (!states.TrueForAll(state => IsUnchangedSinceSnapshot(state, reply.Revision)))
            return false;

        foreach (var (key, state) in keys.Zip(states))
        {
            AddKnown(key, state);
            if (state.ModifyRevision > _known[newest].ModifyRevision)
                newest = key;
        }

        _newestKey = newest;
        return true;
    }

    // Sequences have no modify revision, so a sequence is returned only if no entry or group is known.
    private StmKey FindNewestKey() => _known.MaxBy(pair => pair.Key.Kind == OperationKind.Next ? -1 : pair.Value.ModifyRevision).Key;

    // A missing entry has no modify revision, and any later transaction might have deleted it. It's therefore known to be unchanged only
    // if the store is still at the snapshot's revision.
    private bool IsUnchangedSinceSnapshot(StmState state, long currentRevision) =>
        state.Version == 0 ? currentRevision == _revision : state.ModifyRevision <= _revision;

    /// <summary>Reads keys and validates the known entries in the same request, which moves the snapshot to the current revision.</summary>
    /// <exception cref="StmRestartException">An entry that this attempt has read has changed.</exception>
    private async ValueTask AdvanceSnapshotAsync(List<StmKey> keys, CancellationToken cancellationToken)
    {
        StmKey[] allKeys = [.. _known.Keys, .. keys];
        var request = new TransactionRequest([.. _known.Keys.Select(CreateUnchangedComparison)], GetReadOperations(keys), GetReadOperations(allKeys));
        var reply = await TryExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        // If a known entry has changed, the reply contains all keys instead of only the new ones.
        if (reply is not null)
            AddKnown(reply.Succeeded ? keys : allKeys, reply);

        _newestKey = null;
        IsStale = _changed.Count > 0;
        ThrowIfStale();
    }
}
