namespace RedisLocking.Optimistic;

/// <content>
/// Commits the writes of one attempt to run a transaction's body (the application's delegate), and validates the attempt's reads. The known states are the
/// states that the attempt has loaded. At the snapshot isolation levels, they all belong to one revision of the store.
/// </content>
internal sealed partial class StmReads
{
    /// <summary>Commits the writes if the entries that were read haven't changed. Otherwise, returns false, and the attempt has failed.</summary>
    /// <param name="writes">The changes.</param>
    /// <param name="leases">The leases that must be held.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="LockLostException">A lease is not held. Nothing was written.</exception>
    public async ValueTask<bool> CommitAsync(
        IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        // A read-only transaction needs no commit request if all of its reads came from the store at one revision, because it can be regarded as
        // having run at that revision. Its reads must be validated if they came from the cache or might belong to different revisions.
        var isReadOnly = writes.Count == 0 && leases.Count == 0;
        var mightBeInconsistent = _isolation == StmIsolation.RepeatableReads && _spansRevisions && _readByBody.Count > 1;
        var mustValidateReads = IsUnconfirmed || mightBeInconsistent;
        if (isReadOnly && !mustValidateReads)
            return true;

        StmKey[] readKeys = [.. _readByBody];
        if (!UsesSnapshot)
            return await TryWriteWithoutSnapshotAsync(readKeys, writes, leases, cancellationToken).ConfigureAwait(false);

        // A read-only body skips the check for conflicts within this process. If the store rejects the commit, its reply contains the current
        // state of everything that the body read, which gives the next attempt a complete snapshot.
        if (isReadOnly)
            return await TryWriteAsync(readKeys, writes, leases, cancellationToken).ConfigureAwait(false);

        // Wait until no other commit in this process is writing one of these keys. Another commit can start during the wait, so check again each time.
        StmKey[] writtenKeys = [.. writes.Keys];
        while (true)
        {
            using var commit = _cache.Commits.TryBegin(readKeys, writtenKeys, out var conflictingCommit);
            if (commit is null)
            {
                await conflictingCommit.WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            // A commit in this process normally caches the entries that it wrote. If the cache has a newer version of an entry that the body read, the
            // store would reject this commit, so fail without sending a request.
            _changed.UnionWith(readKeys.Where(HasNewerVersionInCache));
            HasLocalConflict = _changed.Count > 0;
            if (HasLocalConflict)
                return false;
            return await TryWriteAsync(readKeys, writes, leases, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Commits at an isolation level that doesn't maintain a snapshot. A written value can contain the version that this attempt read, in its
    /// <c>[Version]</c> property. If the store rejects that version as outdated, this method returns false so that the body runs again.
    /// </summary>
    private async ValueTask<bool> TryWriteWithoutSnapshotAsync(
        StmKey[] readKeys, IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        try
        {
            return await TryWriteAsync(readKeys, writes, leases, cancellationToken).ConfigureAwait(false);
        }
        catch (VersionConflictException conflict) when (conflict.Conflicts.All(ExpectsKnownVersion))
        {
            _changed.UnionWith(conflict.Conflicts.Select(item => StmKey.Entry(item.Key)));
            return false;
        }
    }

    private async ValueTask<bool> TryWriteAsync(
        StmKey[] readKeys, IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        // A blind write is a write of a key that the body hasn't read. It conflicts if the key has changed since the body's first read.
        var checksBlindWrites = _isolation == StmIsolation.SerializableSnapshot && _firstReadRevision is not null;
        StmKey[] blindWrites = checksBlindWrites ? [.. writes.Keys.Where(key => !_readByBody.Contains(key))] : [];
        StmLimits.ThrowIfTooManyChecks(readKeys.Length + blindWrites.Length + leases.Count);

        var request = StmLeaseConditions.WrapRequest(
            leases,
            comparisons: [.. readKeys.Select(CreateUnchangedComparison), .. blindWrites.Select(CreateBlindWriteComparison)],
            then: [.. writes.Values.Select(write => write.Operation)],
            otherwise: [.. readKeys.Concat(blindWrites).Select(key => key.ReadOperation)]);
        var outerReply = await TryExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        if (outerReply is null)
            return false;

        var reply = StmLeaseConditions.UnwrapReply(leases, outerReply);
        if (reply.Succeeded)
        {
            OnCommitted(readKeys, writes, reply);
            return true;
        }

        OnRejected(readKeys, blindWrites, reply);
        _isReadOnlyConflict = writes.Count == 0 && leases.Count == 0;
        return false;
    }

    private Comparison CreateBlindWriteComparison(StmKey key) => Compare.ModifyRevision(key.Name).Less(_firstReadRevision!.Value + 1);

    /// <summary>Updates the cache, and sets the new versions in the values that were written.</summary>
    private void OnCommitted(StmKey[] readKeys, IReadOnlyDictionary<StmKey, StmWrite> writes, TransactionReply reply)
    {
        foreach (var ((key, write), operationReply) in writes.Zip(reply.Replies))
        {
            UpdateCache(key, write.GetStateAfterCommit(key, operationReply));
            _cache.RemoveContainingGroup(key.Name);
            if (operationReply.Entry is { } entry)
                write.OnWritten?.Invoke(entry);
        }

        // The commit has confirmed the keys that were only read, so cache them at its revision. Skip groups, because the writes might have
        // changed them and the reply doesn't contain their new versions.
        foreach (var key in readKeys.Where(key => key.Kind != OperationKind.GetGroup && !writes.ContainsKey(key)))
            UpdateCache(key, _known[key]);
    }

    /// <summary>Records the keys that have changed, and replaces the known states with the current states from the reply.</summary>
    private void OnRejected(StmKey[] readKeys, StmKey[] blindWrites, TransactionReply reply)
    {
        foreach (var (key, result) in blindWrites.Zip(reply.Replies.Skip(readKeys.Length)))
        {
            if (result.Entry?.ModifyRevision > _firstReadRevision)
                _changed.Add(key);
        }

        AddKnown(readKeys.Concat(blindWrites), reply);

        // The other known states belong to an older revision than the reply, so the next attempt must not start with them.
        var staleKeys = _known.Keys.Except(readKeys.Concat(blindWrites)).ToList();
        foreach (var staleKey in staleKeys)
            _known.Remove(staleKey);
    }

    private bool ExpectsKnownVersion(VersionConflict conflict) =>
        _known.TryGetValue(StmKey.Entry(conflict.Key), out var known) && conflict.Expected == known.Version;

    private bool HasNewerVersionInCache(StmKey key) =>
        _cache.TryGet(key, out var cached) && cached.Revision > _revision && cached.State.Version != _known[key].Version;
}
