using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>
/// Represents one attempt of a software transactional memory (STM) transaction. The delegate that is passed to <c>RunAsync</c> (the body) reads
/// and writes through this object, which can't be used after the body returns.
/// </summary>
/// <remarks>
/// <para>
/// A body can read up to 1,000 distinct keys and write up to 1,000 distinct keys, including groups and sequences. With <c>ReadCommitted</c>, the
/// read limit applies to each call instead. The call that exceeds a limit throws <c>ArgumentException</c>. However, if <c>NextAsync</c> exceeds the
/// write limit, the exception is thrown by the commit.
/// </para>
/// <para>
/// The commit can check at most 1,000 items in total. These are the keys that were read (with <c>ReadCommitted</c>, only sequences), the leases that were
/// passed to <c>RequireHeld</c>, and, with <c>SerializableSnapshot</c>, the keys that were written without being read.
/// </para>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A SemaphoreSlim without a wait handle holds no resources.")]
public sealed class StmTransaction
{
    private readonly StmReads _reads;
    private readonly JsonSerializerOptions _options;
    private readonly CancellationToken _cancellationToken;
    private readonly SemaphoreSlim _readSemaphore = new(1);
    private readonly OrderedDictionary<StmKey, StmWrite> _writes = [];
    private readonly List<ILockLease> _leases = [];
    private bool _hasEnded;

    internal StmTransaction(StmReads reads, JsonSerializerOptions options, CancellationToken cancellationToken)
    {
        _reads = reads;
        _options = options;
        _cancellationToken = cancellationToken;
    }

    internal IReadOnlyDictionary<StmKey, StmWrite> Writes => _writes;

    internal IReadOnlyList<ILockLease> Leases => _leases;

    /// <summary>Gets the value of an entry, or the value that this attempt has put. Returns the type's default if there is none.</summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<T?> GetAsync<T>(string key)
    {
        var entry = await GetEntryAsync<T>(key).ConfigureAwait(false);
        return entry is null ? default : entry.Value;
    }

    /// <summary>
    /// Gets an entry with its version, or null if there is none. An entry that this attempt has put has the version 0, because it is not
    /// written yet.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<Entry<T>?> GetEntryAsync<T>(string key)
    {
        var entries = await ReadEntriesAsync([StmKey.Entry(key)]).ConfigureAwait(false);
        return JsonValues.ReadOrNull<T>(entries[0], _options);
    }

    /// <summary>Gets the values of multiple entries in one call, as <see cref="GetAsync{T}"/> does for a single entry.</summary>
    /// <remarks>
    /// <para>
    /// To get the version of one of these entries, call <see cref="GetEntryAsync{T}"/> afterward. That call doesn't send a request,
    /// except at <see cref="StmIsolation.ReadCommitted"/>.
    /// </para>
    /// <para>If the store is written frequently and many of the keys don't exist, this method is much less expensive than individual reads.</para>
    /// </remarks>
    /// <param name="keys">The keys of the entries. A key can occur more than once.</param>
    /// <returns>The values in the order of the keys, with the type's default for each entry that doesn't exist.</returns>
    /// <exception cref="ArgumentException">A key is invalid, or the body would read more than 1,000 distinct keys.</exception>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<IReadOnlyList<T?>> GetManyAsync<T>(IEnumerable<string> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var entries = await ReadEntriesAsync([.. keys.Select(StmKey.Entry)]).ConfigureAwait(false);
        return entries.ConvertAll(entry => entry is null ? default : JsonValues.Read<T>(entry, _options).Value);
    }

    /// <summary>
    /// Gets the version of a group. If any member changes before the commit, the body runs again. Returns 0 if the group has
    /// no members. Writes of this attempt do not change it.
    /// </summary>
    /// <param name="name">The name of the group, without braces.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<long> GetGroupVersionAsync(string name)
    {
        var key = StmKey.Group(VersionGroup.ValidateName(name));
        return await ReadAsync(key, static state => state.Version).ConfigureAwait(false);
    }

    /// <summary>
    /// Allocates the next numbers of a sequence when the attempt commits. The body can use them in keys and values. If the body throws, no
    /// number is allocated, so there are no gaps.
    /// </summary>
    /// <param name="sequence">The name of the sequence. In a Redis Cluster, the entries must use this name as their hash tag.</param>
    /// <param name="count">The count of numbers to allocate.</param>
    /// <param name="range">The range of the sequence. See <see cref="IVersionedStore.Sequence"/>.</param>
    /// <exception cref="SequenceExhaustedException">There are not enough numbers left.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<SequenceRange> NextAsync(string sequence, int count = 1, SequenceOptions? range = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        _ = Operation.Next(sequence, count, range); // Throws if the name is invalid or the count exceeds a cycling range.

        var key = StmKey.Sequence(sequence, range);
        return await ReadAsync(key, state => AllocateNumbers(key, state, count)).ConfigureAwait(false);
    }

    /// <summary>
    /// Makes the commit conditional on a lease. If the lease doesn't hold its lock at the time of the commit,
    /// <see cref="StmExtensions.RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/> throws
    /// <see cref="LockLostException"/> and nothing is written.
    /// </summary>
    /// <param name="lease">
    /// A lease that meets the requirements of <see cref="LeaseComparison.IsHeld"/>, or a lease that represents multiple such locks.
    /// </param>
    public void RequireHeld(ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ThrowIfEnded();
        if (lease.Parts.Count == 0)
            _leases.Add(lease);
        foreach (var part in lease.Parts)
            RequireHeld(part);
    }

    /// <summary>
    /// Writes a value when the attempt commits. The value is serialized now. If its type has a property with
    /// <see cref="VersionAttribute"/>, the entry must still have the version in that property (where 0 means that the entry must not
    /// exist), as with <c>PutAsync</c>.
    /// </summary>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON.</exception>
    public void Put<T>(string key, T value) => PutCore(key, value, lifetime: null);

    /// <summary>Writes a value like <see cref="Put{T}(string, T)"/>, with a lifetime after which the entry expires automatically.</summary>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON.</exception>
    public void Put<T>(string key, T value, Lifetime lifetime)
    {
        ArgumentNullException.ThrowIfNull(lifetime);
        PutCore(key, value, lifetime);
    }

    /// <summary>Deletes an entry, if it exists, when the attempt commits.</summary>
    public void Delete(string key) => AddPendingWrite(key, new StmWrite(Operation.Delete(key)));

    /// <summary>Marks the attempt as completed, so that later calls throw.</summary>
    internal void End() => _hasEnded = true;

    private void PutCore<T>(string key, T value, Lifetime? lifetime)
    {
        var expected = JsonValues.GetExpected(value, _options)?.ExactVersion;

        // If the body wrote a value and then read it back, the value has version 0, because it isn't committed yet. Continue to expect the
        // version that the previous write expected.
        if (expected == 0 && _writes.TryGetValue(StmKey.Entry(key), out var previousWrite))
            expected = previousWrite.Operation.ExpectedVersion;
        var json = JsonValues.Write(EntryKey.Validate(key), value, _options);
        var put = Operation.Put(key, json, expected, lifetime);
        AddPendingWrite(key, new StmWrite(put, OnWritten: entry => JsonValues.SetVersion(entry, value, _options)));
    }

    /// <summary>Returns the numbers that follow those that this attempt has already allocated, and adds them to its pending write.</summary>
    private SequenceRange AllocateNumbers(StmKey key, StmState state, int count)
    {
        var range = state.Range!;
        var nextInStore = state.Version;
        var allocatedCount = _writes.GetValueOrDefault(key)?.Operation.Count ?? 0;
        if ((long)allocatedCount + count > int.MaxValue)
            throw SequenceSteps.CreateExhaustedException(range, key.Name, nextInStore, int.MaxValue);

        var totalCount = allocatedCount + count;
        var hasEnoughNumbers = SequenceSteps.Advance(range, nextInStore, totalCount) is not null;
        if (!hasEnoughNumbers)
            throw SequenceSteps.CreateExhaustedException(range, key.Name, nextInStore, totalCount);

        _writes[key] = new StmWrite(Operation.Next(key.Name, totalCount, range));
        var first = SequenceSteps.Wrap(range, nextInStore + allocatedCount);
        return new SequenceRange(first, count, range);
    }

    /// <summary>Reads entries in the order of the keys. For a key that this attempt has written, the pending write is returned.</summary>
    private ValueTask<List<StoredEntry?>> ReadEntriesAsync(List<StmKey> keys) => RunExclusiveAsync(async () =>
    {
        // Capture the pending writes first, so that a put made while the request is in flight doesn't affect this read.
        var pending = keys.ConvertAll(key => _writes.GetValueOrDefault(key));
        var unwritten = keys.Where(key => !_writes.ContainsKey(key)).Distinct().ToList();
        if (unwritten.Count > 0)
            await _reads.ReadAsync(unwritten, _cancellationToken).ConfigureAwait(false);
        return keys.Zip(pending, FindEntry).ToList();
    });

    private StoredEntry? FindEntry(StmKey key, StmWrite? pending) => pending switch
    {
        null => _reads.GetState(key).Entry,
        { Operation: { Kind: OperationKind.Put } put } => new StoredEntry(key.Name, put.Value, Version: 0, CreateRevision: 0, ModifyRevision: 0),
        _ => null, // This attempt has deleted the entry.
    };

    /// <summary>Reads a group or a sequence. The result is created before the next read starts.</summary>
    private ValueTask<TResult> ReadAsync<TResult>(StmKey key, Func<StmState, TResult> createResult) => RunExclusiveAsync(async () =>
    {
        await _reads.ReadAsync([key], _cancellationToken).ConfigureAwait(false);
        return createResult(_reads.GetState(key));
    });

    // Concurrent reads of one body run sequentially, because each must be consistent with the previous ones.
    private async ValueTask<TResult> RunExclusiveAsync<TResult>(Func<ValueTask<TResult>> read)
    {
        await _readSemaphore.WaitAsync(_cancellationToken).ConfigureAwait(false);
        try
        {
            ThrowIfEnded();
            return await read().ConfigureAwait(false);
        }
        finally
        {
            _readSemaphore.Release();
        }
    }

    private void AddPendingWrite(string key, StmWrite write)
    {
        ThrowIfEnded();
        var entryKey = StmKey.Entry(key);
        if (!_writes.ContainsKey(entryKey))
            StmLimits.ThrowIfTooManyWrites(_writes.Count + 1);
        _writes[entryKey] = write;
    }

    private void ThrowIfEnded()
    {
        if (_hasEnded)
        {
            throw new InvalidOperationException(
                "The body of this transaction has already returned. It must await its reads, and must not use the transaction after it returns.");
        }
    }
}
