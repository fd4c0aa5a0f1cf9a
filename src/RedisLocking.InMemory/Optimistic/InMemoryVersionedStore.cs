using System.Text.Json;
using RedisLocking.Core.Optimistic;
using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>
/// Provides a versioned store within one process, for development and tests. It behaves like the store in Redis. Different instances are
/// independent.
/// </summary>
public sealed class InMemoryVersionedStore : IVersionedStore
{
    private readonly Lock _gate = new();
    private readonly MemoryEntries _entries = new();
    private readonly MemoryLifetimes _lifetimes;
    private readonly MemoryHistory _history;

    /// <summary>Initializes a new instance of the <see cref="InMemoryVersionedStore"/> class.</summary>
    /// <param name="options">The options. They are read only once, in this call. If null, the defaults are used.</param>
    /// <param name="timeProvider">The clock for revisions, TTLs and the pauses between attempts. If null, the system clock is used.</param>
    public InMemoryVersionedStore(InMemoryStoreOptions? options = null, TimeProvider? timeProvider = null)
    {
        SerializerOptions = JsonSettings.CreateReadOnlyCopy((options ?? new InMemoryStoreOptions()).SerializerOptions);
        TimeProvider = timeProvider ?? TimeProvider.System;
        _lifetimes = new MemoryLifetimes(_entries, _gate, GetUnixMicroseconds);
        _history = new MemoryHistory(_entries, _lifetimes, _gate, TimeProvider, GetUnixMicroseconds);
    }

    /// <inheritdoc/>
    public JsonSerializerOptions SerializerOptions { get; }

    /// <inheritdoc/>
    public TimeProvider TimeProvider { get; }

    /// <inheritdoc/>
    public IStoreHistory History => _history;

    /// <inheritdoc/>
    public ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<TransactionReply>(cancellationToken);

        var leases = TransactionLeases.GetLeases(request);
        var owners = LifetimeOwners.FindAll(request);
        TransactionReply? reply = null;
        if (leases.Count == 0)
            reply = Execute(request, new HashSet<InMemoryLease>(), owners);
        else
            TransactionLeases.GetTable(leases).RunWithLeases(leases, heldLeases => reply = Execute(request, heldLeases, owners));
        _lifetimes.Track(_history, owners.Values);
        return new(reply!);
    }

    /// <inheritdoc/>
    public ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        cancellationToken.ThrowIfCancellationRequested();
        var now = GetUnixMicroseconds();
        lock (_gate)
        {
            _lifetimes.RemoveExpired_NeedsGate(_history, now);

            // Read one additional key to determine whether there is another page.
            var keys = _entries.Index.Find(request.Range, request.After).Take(request.Limit + 1).ToList();
            var hasMore = keys.Count > request.Limit;
            return new(new RangeReply(
                [.. keys.Take(request.Limit).Select(key => _entries.Entries[key])],
                _entries.Index.Count(request.Range),
                hasMore,
                _entries.Revision));
        }
    }

    /// <inheritdoc/>
    public ISequence Sequence(string name, SequenceOptions? options = null)
    {
        EntryNames.ThrowIfInvalidSequenceName(name);
        return new MemorySequence(name, options, _entries.Sequences, _gate);
    }

    private TransactionReply Execute(
        TransactionRequest request, IReadOnlySet<InMemoryLease> heldLeases, IReadOnlyDictionary<Lifetime, ILifetimeOwner> owners)
    {
        // The clock may be the application's code, so it is read outside the store's gate. If the request has leases, the gate of their
        // lock table is already held.
        var now = GetUnixMicroseconds();
        lock (_gate)
        {
            _lifetimes.RemoveExpired_NeedsGate(_history, now);
            var transaction = new MemoryTransaction(_entries, _history, _lifetimes, heldLeases, owners, now);
            var reply = transaction.Execute(request);
            return transaction.Commit(reply);
        }
    }

    private long GetUnixMicroseconds() => (TimeProvider.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
