using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>One attempt of a transaction. The body reads and writes through this object, which ends when the body returns.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A SemaphoreSlim without a wait handle holds no resources.")]
public sealed class StmTransaction
{
    private readonly StmReads _reads;
    private readonly JsonSerializerOptions _options;
    private readonly CancellationToken _cancellationToken;
    private readonly SemaphoreSlim _oneAtATime = new(1);
    private readonly OrderedDictionary<StmKey, StmWrite> _writes = [];
    private readonly List<ILockLease> _leases = [];
    private bool _ended;

    internal StmTransaction(StmReads reads, JsonSerializerOptions options, CancellationToken cancellationToken)
    {
        _reads = reads;
        _options = options;
        _cancellationToken = cancellationToken;
    }

    internal IReadOnlyDictionary<StmKey, StmWrite> Writes => _writes;

    internal IReadOnlyList<ILockLease> Leases => _leases;

    /// <summary>Gets the value of an entry, or the value that this attempt has put. Returns the type's default if there is none.</summary>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<T?> GetAsync<T>(string key) => await GetEntryAsync<T>(key).ConfigureAwait(false) is { } entry ? entry.Value : default;

    /// <summary>
    /// Gets an entry with its version. Returns null if there is none. An entry that this attempt has put has the version
    /// 0, because it is not written yet.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<Entry<T>?> GetEntryAsync<T>(string key)
    {
        var entry = await ReadAsync(StmKey.Entry(key), (written, state) => written switch
        {
            null => state!.Entry,
            { Operation: { Kind: OperationKind.Put } put } => new StoredEntry(key, put.Value, 0, 0, 0),
            _ => null,
        }).ConfigureAwait(false);
        return entry is null ? null : JsonValues.Read<T>(entry, _options);
    }

    /// <summary>
    /// Gets the version of a group. If any member changes before the commit, the body runs again. Returns 0 if the group has
    /// no members. Writes of this attempt do not change it.
    /// </summary>
    /// <param name="name">The name of the group, without braces.</param>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<long> GetGroupVersionAsync(string name) =>
        await ReadAsync(StmKey.Group(VersionGroup.CheckedName(name)), static (_, state) => state!.Version).ConfigureAwait(false);

    /// <summary>
    /// Takes the next numbers of a sequence when the attempt commits. The body can use them in keys and values. If the body
    /// throws, no number is taken, so there are no gaps.
    /// </summary>
    /// <param name="sequence">The name of the sequence. In a Cluster, the entries need it as their hash tag.</param>
    /// <param name="count">How many numbers to take.</param>
    /// <param name="range">The range, as for <see cref="IVersionedStore.Sequence"/>.</param>
    /// <exception cref="SequenceExhaustedException">There are not enough numbers left.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="OperationCanceledException">
    /// An entry that this attempt has read has changed. The body runs again, even if it catches this exception.
    /// </exception>
    public async ValueTask<SequenceRange> NextAsync(string sequence, int count = 1, SequenceOptions? range = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        var key = StmKey.Sequence(Operation.Next(sequence, count, range).Key, range);
        return await ReadAsync(key, (before, state) =>
        {
            var (own, taken) = (state!.Range!, before?.Operation.Count ?? 0);
            var all = (long)taken + count <= int.MaxValue ? taken + count : throw SequenceSteps.TooFew(own, sequence, state.Version, int.MaxValue);
            if (SequenceSteps.After(own, state.Version, all) is null)
                throw SequenceSteps.TooFew(own, sequence, state.Version, all);
            _writes[key] = new StmWrite(Operation.Next(sequence, all, own));
            return new SequenceRange(SequenceSteps.Wrapped(own, state.Version + taken), count, own);
        }).ConfigureAwait(false);
    }

    /// <summary>
    /// Lets the commit depend on a lock. If the lease does not hold its lock at that moment,
    /// <see cref="StmExtensions.RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/>
    /// throws <see cref="LockLostException"/>, and nothing is written.
    /// </summary>
    /// <param name="lease">A lease as for <see cref="LeaseComparison.IsHeld"/>, or one of several locks.</param>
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
    /// <see cref="VersionAttribute"/>, the entry must still have the version that the value carries (0: it must not
    /// exist), as for <c>PutAsync</c>.
    /// </summary>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON.</exception>
    public void Put<T>(string key, T value) => PutCore(key, value, lifetime: null);

    /// <summary>Same as <see cref="Put{T}(string, T)"/>, but the entry ends by itself.</summary>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON.</exception>
    public void Put<T>(string key, T value, Lifetime lifetime)
    {
        ArgumentNullException.ThrowIfNull(lifetime);
        PutCore(key, value, lifetime);
    }

    /// <summary>Deletes an entry, if it exists, when the attempt commits.</summary>
    public void Delete(string key) => Write(key, new StmWrite(Operation.Delete(key)));

    /// <summary>Later calls throw.</summary>
    internal void End() => _ended = true;

    private void PutCore<T>(string key, T value, Lifetime? lifetime)
    {
        var expected = JsonValues.GetExpected(value, _options)?.ExactVersion;

        // A value that this attempt has put and read again carries version 0, because it is not written yet. The version
        // that the first put expected still applies.
        if (expected == 0 && _writes.TryGetValue(StmKey.Entry(key), out var before))
            expected = before.Operation.ExpectedVersion;
        Write(key, new StmWrite(
            Operation.Put(key, JsonValues.Write(EntryKey.Checked(key), value, _options), expected, lifetime),
            entry => JsonValues.SetVersion(entry, value, _options)));
    }

    /// <summary>Reads the state, unless an entry was written by this attempt. The result is made before the next read begins.</summary>
    private async ValueTask<TResult> ReadAsync<TResult>(StmKey key, Func<StmWrite?, StmState?, TResult> make)
    {
        // If a body starts several reads at once, they run one after the other, because each must be consistent with
        // those before it.
        await _oneAtATime.WaitAsync(_cancellationToken).ConfigureAwait(false);
        try
        {
            ThrowIfEnded();
            var isWritten = _writes.TryGetValue(key, out var write);
            return make(write, isWritten && key.Kind == OperationKind.Get ? null : await _reads.GetAsync(key, _cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            _oneAtATime.Release();
        }
    }

    private void Write(string key, StmWrite write)
    {
        ThrowIfEnded();
        _writes[StmKey.Entry(key)] = write;
    }

    private void ThrowIfEnded()
    {
        if (_ended)
            throw new InvalidOperationException("The body of this transaction has already returned. It must await its reads, and must not use the transaction after it returns.");
    }
}
