namespace RedisLocking.Optimistic;

/// <summary>
/// Tracks the entries that a transaction's body (the application's delegate) reads during one attempt, and sends the requests that check whether
/// these entries are still current.
/// </summary>
/// <remarks>
/// <para>
/// The entries that the attempt has loaded are called known entries. At the snapshot isolation levels (<c>SerializableSnapshot</c> and
/// <c>Serializable</c>), they all belong to one revision of the store. A new entry that was last modified at or before that revision can be added
/// without checking the others. Otherwise, the attempt must advance to the current revision, so it sends a request that checks whether the known
/// entries have changed, and reads all of them again if so. The body is aborted only if it has already used an entry that changed.
/// </para>
/// <para>
/// At these levels, the first attempt takes entries from <see cref="StmCache"/> until it sends its first request. So does an attempt that follows a
/// conflict that was detected within this process. These entries also belong to one revision, but they might be outdated. The results of the body therefore
/// take effect only after the store has confirmed the entries.
/// </para>
/// </remarks>
internal sealed partial class StmReads
{
    private readonly IVersionedStore _store;
    private readonly StmIsolation _isolation;
    private readonly StmCache _cache;

    // The states that this attempt has, whether from the store, the cache or the previous attempt. The body might not have read all of them.
    private readonly Dictionary<StmKey, StmState> _known;
    private readonly HashSet<StmKey> _readByBody = [];
    private readonly HashSet<StmKey> _changed = [];

    // The revision of the last reply. Before the first reply, this is the last revision at which the known states were all seen to be current.
    private long _revision;

    // The revision at the body's first read, or null if it hasn't read anything yet.
    private long? _firstReadRevision;

    // The first revision at which all states that were taken from the cache are known to have been current.
    private long _cachedValidFrom;
    private bool _canUseCache;

    // Whether the known entries might belong to different revisions, which happens only below the snapshot levels.
    private bool _spansRevisions;

    // Whether the store rejected the commit of a read-only body. The reply then contains all entries that the body read, at one revision, so the
    // next attempt can start with them at any isolation level.
    private bool _isReadOnlyConflict;

    /// <param name="store">The store.</param>
    /// <param name="cache">The cached entries of this store.</param>
    /// <param name="isolation">Which changes of other transactions are visible.</param>
    /// <param name="snapshot">The entries that the previous attempt returned, or null to start with the cached entries.</param>
    public StmReads(IVersionedStore store, StmCache cache, StmIsolation isolation, StmSnapshot? snapshot)
    {
        _store = store;
        _cache = cache;
        _isolation = isolation;
        _known = snapshot is not null ? new(snapshot.States) : [];
        _revision = snapshot?.Revision ?? 0;
        _canUseCache = UsesSnapshot && snapshot is null;
    }

    /// <summary>Gets a value indicating whether the body has read an entry that has since changed.</summary>
    public bool IsStale { get; private set; }

    /// <summary>Gets a value indicating whether the attempt started with cached entries.</summary>
    public bool HasUsedCache { get; private set; }

    /// <summary>Gets a value indicating whether the attempt uses cached entries that the store hasn't confirmed yet.</summary>
    public bool IsUnconfirmed { get; private set; }

    /// <summary>
    /// Gets a value indicating whether another transaction in this process has written an entry that this attempt read. The conflict was
    /// detected without a request, and the next attempt starts with the new value.
    /// </summary>
    public bool HasLocalConflict { get; private set; }

    /// <summary>Gets the entries that changed during this attempt.</summary>
    public IReadOnlyCollection<StmKey> Changed => _changed;

    /// <summary>Gets the known entries for the next attempt, or null if it must read them again.</summary>
    public StmSnapshot? Snapshot => UsesSnapshot || _isReadOnlyConflict ? new(_revision, _known) : null;

    private bool UsesSnapshot => _isolation is StmIsolation.SerializableSnapshot or StmIsolation.Serializable;

    /// <summary>Gets the state of a key that was passed to <see cref="ReadAsync"/>.</summary>
    public StmState GetState(StmKey key) => _known[key];

    /// <summary>Reads the keys as this attempt sees them.</summary>
    /// <param name="keys">One or more distinct keys of the same kind.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before each request.</param>
    /// <exception cref="StmRestartException">An entry that this attempt has read has changed.</exception>
    /// <exception cref="ArgumentException">The attempt would exceed the read limit.</exception>
    public async ValueTask ReadAsync(IReadOnlyList<StmKey> keys, CancellationToken cancellationToken)
    {
        // If the body caught the restart exception and reads again, throw again. The known entries now belong to a later revision than the
        // entries that the body has already used.
        ThrowIfStale();

        // ReadCommitted doesn't track reads, except for sequences. The commit must always check a sequence, or a number could be issued twice.
        if (_isolation == StmIsolation.ReadCommitted && keys[0].Kind != OperationKind.Next)
        {
            StmLimits.ThrowIfTooManyKeysInCall(keys.Count);
            await FetchAsync(keys, cancellationToken).ConfigureAwait(false);
            return;
        }

        var newKeyCount = keys.Count(key => !_readByBody.Contains(key));
        StmLimits.ThrowIfTooManyReads(_readByBody.Count + newKeyCount);
        if (UsesSnapshot)
            await ReadAtOneRevisionAsync(keys, cancellationToken).ConfigureAwait(false);
        else if (GetUnknown(keys) is { Count: > 0 } unknown)
            await FetchAsync(unknown, cancellationToken).ConfigureAwait(false);

        _readByBody.UnionWith(keys);
        _firstReadRevision ??= _revision;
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

    private static Operation[] GetReadOperations(IEnumerable<StmKey> keys) => [.. keys.Select(key => key.ReadOperation)];

    private Comparison CreateUnchangedComparison(StmKey key) => key.CreateUnchangedComparison(_known[key]);

    // All entries in the reply are at the reply's revision.
    private void AddKnown(IEnumerable<StmKey> keys, TransactionReply reply)
    {
        foreach (var (key, result) in keys.Zip(reply.Replies))
        {
            var state = key.GetState(result);

            // A change matters only if the body has already used the previous state.
            var hasChanged = _readByBody.Contains(key)
                && _known.TryGetValue(key, out var previous)
                && (previous.Version != state.Version || previous.Range != state.Range);
            if (hasChanged)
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
    /// Calls <see cref="ExecuteAsync"/>, but returns null if the range of a known sequence has changed. The store doesn't evaluate the
    /// other comparisons in that case, so the next attempt reads everything again.
    /// </summary>
    private async ValueTask<TransactionReply?> TryExecuteAsync(TransactionRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (SequenceRangeException exception) when (_known.ContainsKey(StmKey.Sequence(exception.Name)))
        {
            _changed.Add(StmKey.Sequence(exception.Name));
            _known.Clear();
            return null;
        }
    }

    /// <summary>
    /// Executes a request and advances to the revision of its reply. Known entries are valid at that revision only if the request compared
    /// them and they haven't changed.
    /// </summary>
    private async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken)
    {
        _canUseCache = false;
        var reply = await _store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        _revision = reply.Revision;
        IsUnconfirmed = false;
        return reply;
    }

    private void UpdateCache(StmKey key, StmState state)
    {
        if (UsesSnapshot)
            _cache.Set(key, state, _revision);
    }
}
