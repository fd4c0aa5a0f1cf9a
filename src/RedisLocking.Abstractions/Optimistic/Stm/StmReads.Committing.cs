namespace RedisLocking.Optimistic;

/// <content>The commit.</content>
internal sealed partial class StmReads
{
    /// <summary>Writes, if the entries that were read have not changed. If they have, it returns false and the attempt has ended.</summary>
    /// <param name="writes">The changes.</param>
    /// <param name="leases">The leases that must be held.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="LockLostException">A lease is not held. Nothing was written.</exception>
    public async ValueTask<bool> CommitAsync(IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        // All reads were consistent at one revision. A transaction that writes nothing can be regarded as having run at
        // that revision.
        var isReadOnly = writes.Count == 0 && leases.Count == 0;
        var mustValidateReads = IsUnconfirmed || (_isolation == StmIsolation.RepeatableReads && _spansRevisions && _seen.Count > 1);
        if (isReadOnly && !mustValidateReads)
            return true;

        StmKey[] read = [.. _seen];
        if (!KeepsOneRevision)
            return await WriteOrRestartAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);

        // A read-only body bypasses the local conflict check, because the store's reply gives its next attempt a complete snapshot.
        if (isReadOnly)
            return await WriteAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);

        StmKey[] written = [.. writes.Keys];
        while (true)
        {
            using var commit = _cache.Commits.TryBegin(read, written, out var other);
            if (commit is null)
            {
                await other.WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            // A commit that ran before this one has cached its entries. Checking the cache here avoids a conflict between
            // two transactions of this process.
            _changed.UnionWith(read.Where(HasNewerVersionInCache));
            HasLocalConflict = _changed.Count > 0;
            return !HasLocalConflict && await WriteAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// At the levels that do not compare the reads, a value can still carry the version that was read. If that version is
    /// outdated, the body runs again.
    /// </summary>
    private async ValueTask<bool> WriteOrRestartAsync(StmKey[] read, IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        try
        {
            return await WriteAsync(read, writes, leases, cancellationToken).ConfigureAwait(false);
        }
        catch (VersionConflictException stale) when (stale.Conflicts.All(one => _known.TryGetValue(StmKey.Entry(one.Key), out var known) && one.Expected == known.Version))
        {
            _changed.UnionWith(stale.Conflicts.Select(one => StmKey.Entry(one.Key)));
            return false;
        }
    }

    private async ValueTask<bool> WriteAsync(StmKey[] read, IReadOnlyDictionary<StmKey, StmWrite> writes, IReadOnlyList<ILockLease> leases, CancellationToken cancellationToken)
    {
        StmKey[] blind = _isolation == StmIsolation.SerializableSnapshot && _firstRevision is not null ? [.. writes.Keys.Where(key => !_seen.Contains(key))] : [];
        StmLimits.ThrowIfTooManyChecks(read.Length + blind.Length + leases.Count);
        var answer = await TryExecuteAsync(
            HeldLeases.Guard(leases, [.. read.Select(Unchanged), .. blind.Select(key => Compare.ModifyRevision(key.Name).Less(_firstRevision!.Value + 1))], [.. writes.Values.Select(write => write.Operation)], [.. read.Concat(blind).Select(key => key.Read)]),
            cancellationToken).ConfigureAwait(false);
        if (answer is null)
            return false;
        var reply = HeldLeases.Guarded(leases, answer);
        if (reply.Succeeded)
        {
            foreach (var ((key, write), one) in writes.Zip(reply.Replies))
            {
                UpdateCache(key, write.StateAfter(key, one));
                _cache.RemoveGroupOf(key.Name);
                if (one.Entry is { } entry)
                    write.OnWritten?.Invoke(entry);
            }

            // The writes may have changed the groups, and the reply does not tell their new versions.
            foreach (var key in read.Where(key => key.Kind != OperationKind.GetGroup && !writes.ContainsKey(key)))
                UpdateCache(key, _known[key]);
            return true;
        }

        foreach (var key in blind.Zip(reply.Replies.Skip(read.Length)).Where(one => one.Second.Entry?.ModifyRevision > _firstRevision).Select(one => one.First))
            _changed.Add(key);
        AddKnown(read.Concat(blind), reply);
        foreach (var older in _known.Keys.Except(read.Concat(blind)).ToList())
            _known.Remove(older);
        _isReadOnlyConflict = writes.Count == 0 && leases.Count == 0;
        return false;
    }

    private bool HasNewerVersionInCache(StmKey key) => _cache.TryGet(key, out var cached) && cached.Revision > _revision && cached.State.Version != _known[key].Version;
}
