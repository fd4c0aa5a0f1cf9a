namespace RedisLocking.Optimistic;

/// <content>Contains the commit logic.</content>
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
        // All reads were consistent at one revision. A transaction that writes nothing can be regarded as having run at
        // that revision.
        var isReadOnly = writes.Count == 0 && leases.Count == 0;
        var mightBeInconsistent = _isolation == StmIsolation.RepeatableReads && _spansRevisions && _readByBody.Count > 1;
        var mustValidateReads = IsUnconfirmed || mightBeInconsistent;
        if (isReadOnly && !mustValidateReads)
            return true;

        StmKey[] read = [.. _readByBody];
        if (!UsesSnapshot)
            return await WriteOrRestartAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);

        // A read-only body bypasses the local conflict check, because the store's reply gives its next attempt a complete snapshot.
        if (isReadOnly)
            return await WriteAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);

        StmKey[] written = [.. writes.Keys];
        while (true)
        {
            using var commit = _cache.Commits.TryBegin(read, written, out var conflictingCommit);
            if (commit is null)
            {
                await conflictingCommit.WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            // A commit that ran before this one has cached its entries. Checking the cache here avoids a conflict between
            // two transactions of this process.
            _changed.UnionWith(read.Where(HasNewerVersionInCache));
            HasLocalConflict = _changed.Count > 0;
            if (HasLocalConflict)
                return false;
            return await WriteAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Commits at a level that doesn't maintain a snapshot. A value can still contain the version that was read, and if that version is
    /// outdated, this method returns false so that the body runs again.
    /// </summary>
    private async ValueTask<bool> WriteOrRestartAsync(
        StmKey[] read, IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        try
        {
            return await WriteAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);
        }
        catch (VersionConflictException conflict) when (conflict.Conflicts.All(ExpectsKnownVersion))
        {
            _changed.UnionWith(conflict.Conflicts.Select(item => StmKey.Entry(item.Key)));
            return false;
        }
    }

    private async ValueTask<bool> WriteAsync(
        StmKey[] read, IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        var checksBlindWrites = _isolation == StmIsolation.SerializableSnapshot && _firstRevision is not null;
        StmKey[] blindWrites = checksBlindWrites ? [.. writes.Keys.Where(key => !_readByBody.Contains(key))] : [];
        StmLimits.ThrowIfTooManyChecks(read.Length + blindWrites.Length + leases.Count);
        var request = StmLeaseConditions.WrapRequest(
            leases,
            [.. read.Select(CompareUnchanged), .. blindWrites.Select(key => Compare.ModifyRevision(key.Name).Less(_firstRevision!.Value + 1))],
            [.. writes.Values.Select(write => write.Operation)],
            [.. read.Concat(blindWrites).Select(key => key.ReadOperation)]);
        var outerReply = await TryExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        if (outerReply is null)
            return false;
        var reply = StmLeaseConditions.UnwrapReply(leases, outerReply);
        if (reply.Succeeded)
        {
            foreach (var ((key, write), operationReply) in writes.Zip(reply.Replies))
            {
                UpdateCache(key, write.GetStateAfterCommit(key, operationReply));
                _cache.RemoveContainingGroup(key.Name);
                if (operationReply.Entry is { } entry)
                    write.OnWritten?.Invoke(entry);
            }

            // The writes might have changed the groups, and the reply doesn't contain their new versions.
            foreach (var key in read.Where(key => key.Kind != OperationKind.GetGroup && !writes.ContainsKey(key)))
                UpdateCache(key, _known[key]);
            return true;
        }

        foreach (var (key, result) in blindWrites.Zip(reply.Replies.Skip(read.Length)))
        {
            if (result.Entry?.ModifyRevision > _firstRevision)
                _changed.Add(key);
        }

        AddKnown(read.Concat(blindWrites), reply);
        foreach (var staleKey in _known.Keys.Except(read.Concat(blindWrites)).ToList())
            _known.Remove(staleKey);
        _isReadOnlyConflict = writes.Count == 0 && leases.Count == 0;
        return false;
    }

    private bool ExpectsKnownVersion(VersionConflict conflict) =>
        _known.TryGetValue(StmKey.Entry(conflict.Key), out var known) && conflict.Expected == known.Version;

    private bool HasNewerVersionInCache(StmKey key) =>
        _cache.TryGet(key, out var cached) && cached.Revision > _revision && cached.State.Version != _known[key].Version;
}
