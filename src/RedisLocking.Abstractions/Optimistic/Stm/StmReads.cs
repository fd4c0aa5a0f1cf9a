namespace RedisLocking.Optimistic;

/// <summary>
/// <para>The entries that one attempt has read, and the requests that check whether they are still current.</para>
/// <para>
/// At the snapshot levels, all known entries belong to one revision. An entry that was last modified at or before that revision
/// is added without checking the others. Otherwise the attempt must advance to the current revision, so a request checks whether
/// the known entries have changed. If so, all of them are read again. This stops the body only if it has already used an entry
/// that changed.
/// </para>
/// <para>
/// The first attempt starts with the entries in <see cref="StmCache"/> and uses them until it sends its first request.
/// These entries belong to one revision too, but they may be outdated. The results of the body therefore count only after
/// the store has confirmed the entries.
/// </para>
/// </summary>
internal sealed partial class StmReads
{
    private readonly IVersionedStore _store;
    private readonly StmIsolation _isolation;
    private readonly StmCache _cache;
    private readonly Dictionary<StmKey, StmState> _known;
    private readonly HashSet<StmKey> _seen = [];
    private readonly HashSet<StmKey> _changed = [];
    private long _revision;
    private long? _firstRevision;
    private long _lastChange;
    private bool _canUseCache;

    // Whether the known entries might belong to different revisions, which happens only below the snapshot levels.
    private bool _spansRevisions;

    // Whether the commit of a read-only body failed. Its reply contains all entries that the body read, at one revision.
    private bool _isReadOnlyConflict;

    /// <param name="store">The store.</param>
    /// <param name="cache">The cached entries of this store.</param>
    /// <param name="isolation">Which changes of other transactions are visible.</param>
    /// <param name="snapshot">The entries that the previous attempt returned. Null starts with the cached entries.</param>
    public StmReads(IVersionedStore store, StmCache cache, StmIsolation isolation, StmSnapshot? snapshot)
    {
        _store = store;
        _cache = cache;
        _isolation = isolation;
        _known = snapshot is not null ? new(snapshot.States) : [];
        _revision = snapshot?.Revision ?? 0;
        _canUseCache = KeepsOneRevision && snapshot is null;
    }

    /// <summary>The body has read an entry that has changed since.</summary>
    public bool IsStale { get; private set; }

    /// <summary>The attempt started with cached entries.</summary>
    public bool HasUsedCache { get; private set; }

    /// <summary>The store has not confirmed the cached entries yet.</summary>
    public bool IsUnconfirmed { get; private set; }

    /// <summary>
    /// Another transaction of this process has written an entry that this one has read. No request was needed to find
    /// out, and the next attempt starts with the new value.
    /// </summary>
    public bool HasLocalConflict { get; private set; }

    /// <summary>The entries that changed during this attempt.</summary>
    public IReadOnlyCollection<StmKey> Changed => _changed;

    /// <summary>The known entries for the next attempt, or null if it must read them again.</summary>
    public StmSnapshot? Snapshot => KeepsOneRevision || _isReadOnlyConflict ? new(_revision, _known) : null;

    private bool KeepsOneRevision => _isolation is StmIsolation.SerializableSnapshot or StmIsolation.Serializable;

    /// <summary>Gets the state of a key that was passed to <see cref="ReadAsync"/>.</summary>
    public StmState GetState(StmKey key) => _known[key];

    /// <summary>Reads the keys as this attempt sees them.</summary>
    /// <param name="keys">One or more distinct keys of the same kind.</param>
    /// <param name="cancellationToken">Checked before each request.</param>
    /// <exception cref="StmRestartException">An entry that this attempt has read has changed.</exception>
    /// <exception cref="ArgumentException">The attempt would exceed the read limit.</exception>
    public async ValueTask ReadAsync(IReadOnlyList<StmKey> keys, CancellationToken cancellationToken)
    {
        // The known entries of a stale attempt belong to a later revision than the entries that the body has already used.
        ThrowIfStale();

        // The commit compares the next number of a sequence at every level. Otherwise a number could be given twice.
        if (_isolation == StmIsolation.ReadCommitted && keys[0].Kind != OperationKind.Next)
        {
            StmLimits.ThrowIfTooManyKeysInCall(keys.Count);
            await FetchAsync(keys, cancellationToken).ConfigureAwait(false);
            return;
        }

        StmLimits.ThrowIfTooManyReads(_seen.Count + keys.Count(key => !_seen.Contains(key)));
        if (KeepsOneRevision)
            await ReadAtOneRevisionAsync(keys, cancellationToken).ConfigureAwait(false);
        else if (GetUnknown(keys) is { Count: > 0 } unknown)
            await FetchAsync(unknown, cancellationToken).ConfigureAwait(false);

        _seen.UnionWith(keys);
        _firstRevision ??= _revision;
    }

    private void ThrowIfStale()
    {
        if (IsStale)
            throw new StmRestartException(_changed.First().Name);
    }

    private List<StmKey> GetUnknown(IReadOnlyList<StmKey> keys) => [.. keys.Where(key => !_known.ContainsKey(key))];

    private async ValueTask FetchAsync(IReadOnlyList<StmKey> keys, CancellationToken cancellationToken)
    {
        var reply = await ExecuteAsync(new TransactionRequest([], GetReadOperations(keys), []), cancellationToken).ConfigureAwait(false);
        _spansRevisions = _known.Count > 0;
        AddKnown(keys, reply);
    }

    private static Operation[] GetReadOperations(IEnumerable<StmKey> keys) => [.. keys.Select(key => key.Read)];

    private Comparison Unchanged(StmKey key) => key.Is(_known[key]);

    // All entries in the reply are at the reply's revision.
    private void AddKnown(IEnumerable<StmKey> keys, TransactionReply reply)
    {
        foreach (var (key, one) in keys.Zip(reply.Replies))
        {
            var state = key.StateIn(one);
            if (_seen.Contains(key) && _known.TryGetValue(key, out var before) && (before.Version, before.Range) != (state.Version, state.Range))
                _changed.Add(key);
            AddKnown(key, state);
        }
    }

    private void AddKnown(StmKey key, StmState state)
    {
        UpdateCache(key, state);
        _known[key] = state;
    }

    /// <summary>
    /// Same as <see cref="ExecuteAsync"/>, but returns null if a known sequence has another range now. The store has then
    /// compared nothing else, so the next attempt reads everything again.
    /// </summary>
    private async ValueTask<TransactionReply?> TryExecuteAsync(TransactionRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (SequenceRangeException other) when (_known.ContainsKey(StmKey.Sequence(other.Name)))
        {
            _changed.Add(StmKey.Sequence(other.Name));
            _known.Clear();
            return null;
        }
    }

    /// <summary>All entries in the reply are at its revision. Known entries are too, if they were compared and have not changed.</summary>
    private async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken)
    {
        _canUseCache = false;
        var reply = await _store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        (_revision, IsUnconfirmed) = (reply.Revision, false);
        return reply;
    }

    private void UpdateCache(StmKey key, StmState state)
    {
        if (KeepsOneRevision)
            _cache.Set(key, state, _revision);
    }
}
