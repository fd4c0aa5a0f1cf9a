using System.Globalization;
using RedisLocking.Core.Optimistic;
using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>
/// Executes one transaction, with the same steps in the same order as <c>transact.lua</c>. Changes are buffered until the commit, so a
/// failed transaction changes nothing. The caller must hold the lock that guards the store.
/// </summary>
/// <param name="committed">The state of the store.</param>
/// <param name="history">The history that records the changes.</param>
/// <param name="lifetimes">The expirations of the committed entries.</param>
/// <param name="heldLeases">The leases of the request that still hold their locks.</param>
/// <param name="owners">The lease or session of each lifetime in the request.</param>
/// <param name="now">The current Unix time in microseconds.</param>
internal sealed class MemoryTransaction(
    MemoryEntries committed,
    MemoryHistory history,
    MemoryLifetimes lifetimes,
    IReadOnlySet<InMemoryLease> heldLeases,
    IReadOnlyDictionary<Lifetime, ILifetimeOwner> owners,
    long now)
{
    // In these two dictionaries, a null value represents a deletion.
    private readonly Dictionary<string, StoredEntry?> _changedEntries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MemoryGroup?> _changedGroups = new(StringComparer.Ordinal);

    private readonly Dictionary<string, long> _nextNumbers = new(StringComparer.Ordinal);
    private readonly OrderedDictionary<string, VersionConflict> _conflicts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MemoryExpiration> _expirations = new(StringComparer.Ordinal);

    // The store's new revision if this transaction changes an entry. A revision is a Unix time in microseconds, and increases even if the clock doesn't.
    private readonly long _revision = Math.Max(committed.Revision + 1, now);

    public TransactionReply Execute(TransactionRequest request)
    {
        var succeeded = request.Comparisons.All(IsMet);
        var operations = succeeded ? request.Then : request.Else;

        // Commit sets the revision.
        return new TransactionReply(succeeded, Revision: 0, [.. operations.Select(Execute)]);
    }

    /// <summary>Commits the changes.</summary>
    /// <exception cref="VersionConflictException">An entry did not have the version that a put expected.</exception>
    public TransactionReply Commit(TransactionReply reply)
    {
        if (_conflicts.Count > 0)
            throw new VersionConflictException([.. _conflicts.Values]);

        // Deleting an entry that didn't exist before the transaction isn't a change.
        var changedKeys = _changedEntries
            .Where(item => item.Value is not null || committed.Entries.ContainsKey(item.Key))
            .Select(item => item.Key);
        history.Record_NeedsGate(changedKeys, _revision);
        foreach (var (key, entry) in _changedEntries)
        {
            SetOrRemove(committed.Entries, key, entry);
            lifetimes.Set_NeedsGate(key, _expirations.GetValueOrDefault(key));
            if (entry is null)
                committed.Index.Remove(key);
            else
                committed.Index.Add(key);
        }

        foreach (var (name, group) in _changedGroups)
            SetOrRemove(committed.Groups, name, group);
        foreach (var (name, next) in _nextNumbers)
            committed.Sequences.Set(name, next);
        if (_changedEntries.Count > 0)
            committed.Revision = _revision;
        return WithRevision(reply, committed.Revision);

        static void SetOrRemove<T>(Dictionary<string, T> table, string key, T? value)
            where T : class
        {
            if (value is null)
                table.Remove(key);
            else
                table[key] = value;
        }
    }

    private static TransactionReply WithRevision(TransactionReply reply, long revision) => reply with
    {
        Revision = revision,
        Replies = [.. reply.Replies.Select(operationReply => WithRevision(operationReply, revision))],
    };

    private static OperationReply WithRevision(OperationReply reply, long revision)
    {
        if (reply.Transaction is not { } nested)
            return reply;
        return reply with { Transaction = WithRevision(nested, revision) };
    }

    private OperationReply Execute(Operation operation) => operation.Kind switch
    {
        OperationKind.Get => new OperationReply(Entry: Find(operation.Key)),
        OperationKind.Put => new OperationReply(Entry: Put(operation)),
        OperationKind.Delete => new OperationReply(DeletedVersion: Delete(operation.Key)),
        OperationKind.GetGroup when FindGroup(operation.Key) is { } group =>
            new OperationReply(GroupVersion: group.Version) { ChangedMember = group.LastChangedMember },
        OperationKind.GetGroup => new OperationReply(),
        OperationKind.Next => Allocate(operation),
        _ => new OperationReply(Transaction: Execute(operation.Transaction!)),
    };

    private bool IsMet(Comparison comparison) => comparison.Target switch
    {
        ComparisonTarget.Lease => heldLeases.Contains((InMemoryLease)comparison.Lease!),
        ComparisonTarget.Text or ComparisonTarget.Number or ComparisonTarget.Json => ComparisonEvaluator.IsMet(comparison, Find(comparison.Key)),
        ComparisonTarget.Version => IsMet(comparison, Find(comparison.Key)?.Version ?? 0),
        ComparisonTarget.CreateRevision => IsMet(comparison, Find(comparison.Key)?.CreateRevision ?? 0),
        ComparisonTarget.ModifyRevision => IsMet(comparison, Find(comparison.Key)?.ModifyRevision ?? 0),
        ComparisonTarget.ChangeCount => IsMet(comparison, GetChangeCount(comparison.Key)),
        ComparisonTarget.NextNumber => IsMet(comparison, FindNext(comparison.Key, comparison.Range).Next),
        _ => IsMet(comparison, FindGroup(comparison.Key)?.Version ?? 0),
    };

    private static bool IsMet(Comparison comparison, long number) =>
        ComparisonEvaluator.IsMet(comparison.Operator, number.CompareTo(long.Parse(comparison.Operand, CultureInfo.InvariantCulture)));

    private StoredEntry? Find(string key) => _changedEntries.TryGetValue(key, out var entry) ? entry : committed.Entries.GetValueOrDefault(key);

    // The version of an entry starts at its create revision, and each later transaction that writes the entry increments it.
    private long GetChangeCount(string key) => Find(key) is { } entry ? entry.Version - entry.CreateRevision + 1 : 0;

    private MemoryGroup? FindGroup(string name) => _changedGroups.TryGetValue(name, out var group) ? group : committed.Groups.GetValueOrDefault(name);

    private (long Next, SequenceOptions Range) FindNext(string name, SequenceOptions? requestedRange)
    {
        var (next, range) = committed.Sequences.Find(name, requestedRange);
        return (_nextNumbers.GetValueOrDefault(name, next), range);
    }

    private OperationReply Allocate(Operation operation)
    {
        var (next, range) = FindNext(operation.Key, operation.Range);
        var after = SequenceSteps.Advance(range, next, operation.Count)
            ?? throw SequenceSteps.CreateExhaustedException(range, operation.Key, next, operation.Count);
        if (operation.Count > 0)
            _nextNumbers[operation.Key] = after;
        return new OperationReply { NextNumber = next, Range = range };
    }

    private StoredEntry Put(Operation operation)
    {
        // Copy the bytes, because the caller may change them later.
        var key = operation.Key;
        var copy = operation.Value.ToArray();
        var before = Find(key);
        if (operation.ExpectedVersion is { } expected)
            RecordConflictIfVersionDiffers(key, expected, before);
        var after = before switch
        {
            null => new StoredEntry(key, copy, _revision, _revision, _revision),

            // This transaction has already written the entry, and the version increases only once per transaction.
            _ when before.ModifyRevision == _revision => before with { Value = copy },
            _ => before with { Value = copy, Version = before.Version + 1, ModifyRevision = _revision },
        };
        _changedEntries[key] = after;
        _expirations.Remove(key);
        if (operation.Lifetime is { } lifetime)
            _expirations[key] = GetExpirationOrThrowIfLost(lifetime);
        UpdateGroup(key, memberDelta: before is null ? 1 : 0);
        return after;
    }

    private MemoryExpiration GetExpirationOrThrowIfLost(Lifetime lifetime)
    {
        if (lifetime.Ttl is { } ttl)
            return new MemoryExpiration(now + (ttl.Ticks / TimeSpan.TicksPerMicrosecond), Owner: null);
        var owner = owners.GetValueOrDefault(lifetime);
        var isHeld = owner is InMemoryLease lease ? heldLeases.Contains(lease) : owner is { HasEnded: false };
        if (isHeld)
            return new MemoryExpiration(Time: null, owner);

        var lockName = lifetime.Lease?.Name ?? lifetime.DetachedLease?.Name;
        throw LifetimeRules.CreateLeaseLostException(lockName ?? "session");
    }

    // The version before the transaction is also accepted, because only this transaction can have changed the entry since then.
    private void RecordConflictIfVersionDiffers(string key, long expectedVersion, StoredEntry? current)
    {
        var committedEntry = committed.Entries.GetValueOrDefault(key);
        var currentVersion = current?.Version ?? 0;
        var committedVersion = committedEntry?.Version ?? 0;
        if (expectedVersion != currentVersion && expectedVersion != committedVersion)
            _conflicts.TryAdd(key, new VersionConflict(key, expectedVersion, committedEntry));
    }

    private long Delete(string key)
    {
        if (Find(key) is not { } before)
            return 0;
        _changedEntries[key] = null;
        _expirations.Remove(key);
        UpdateGroup(key, memberDelta: -1);
        return before.Version;
    }

    private void UpdateGroup(string key, int memberDelta)
    {
        if (EntryNames.FindGroup(key) is not { } name)
            return;
        var count = (FindGroup(name)?.MemberCount ?? 0) + memberDelta;
        _changedGroups[name] = count > 0 ? new MemoryGroup(_revision, count, key) : null;
    }
}
