using System.Globalization;
using System.Runtime.InteropServices;
using RedisLocking.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Optimistic.Sequences;
using RedisLocking.Sessions;

namespace RedisLocking.Optimistic.Transactions;

/// <summary>
/// Encodes a transaction as arguments for <c>transact.lua</c>. The arguments refer to each key by its one-based position in <see cref="Keys"/>.
/// </summary>
internal sealed class EncodedTransaction
{
    // The ID that is sent when no valid lease is available. It matches no lease, so the script rejects the put, but only if its branch is executed.
    private const string NoLease = "-";

    // The codes that the header of transact.lua defines.
    private const string GetCode = "r";
    private const string PutCode = "p";
    private const string PutWithLifetimeCode = "e";
    private const string DeleteCode = "d";
    private const string GetGroupCode = "g";
    private const string NextNumberCode = "s";
    private const string NestedTransactionCode = "x";
    private const string LeaseEqualsCode = "l=";

    private readonly StoreKeys _storeKeys;
    private readonly int _database;
    private readonly PartWriter _part = new();
    private readonly List<StoreKey> _keys = [];
    private readonly Dictionary<string, int> _positions = new(StringComparer.Ordinal);
    private readonly HashSet<int> _textOrderedPositions = [];
    private readonly HashSet<RedisLease> _lifetimeLeases = [];
    private HashSet<(SlotLeases Leases, int Slot)>? _missingSlotLeases;

    /// <exception cref="ArgumentException">The transaction depends on a lease or session that isn't in the store's Redis database.</exception>
    public EncodedTransaction(TransactionRequest request, StoreKeys storeKeys, int database)
    {
        _storeKeys = storeKeys;
        _database = database;
        var keyCountOffset = _part.Reserve();
        _part.Add(CallMeter.Current?.MaxReadBytes ?? 0);
        AddTransaction(request);
        _part.Set(keyCountOffset, _keys.Count);
        Arguments = _part.ToArray();
    }

    public byte[] Arguments { get; }

    public IReadOnlyList<StoreKey> Keys => _keys;

    /// <summary>Gets the positions of the entries that are compared with a string by a greater-than or less-than comparison.</summary>
    public IReadOnlySet<int> TextOrderedPositions => _textOrderedPositions;

    /// <summary>Gets the leases that entries are bound to.</summary>
    public IReadOnlyCollection<RedisLease> LifetimeLeases => _lifetimeLeases;

    /// <summary>Gets the slots in which an entry is bound to a session that has no lease in that slot yet. Such a put would be rejected.</summary>
    public IReadOnlyCollection<(SlotLeases Leases, int Slot)> MissingSlotLeases => (IReadOnlyCollection<(SlotLeases, int)>?)_missingSlotLeases ?? [];

    private void AddTransaction(TransactionRequest request)
    {
        _part.Add(request.Comparisons.Count);
        foreach (var comparison in request.Comparisons)
            AddComparison(comparison);
        AddBranch(request.Then);
        AddBranch(request.Else);
    }

    private void AddBranch(IReadOnlyList<Operation> operations)
    {
        _part.Add(operations.Count);
        var lengthOffset = _part.Reserve();
        var countBefore = _part.Count;
        foreach (var operation in operations)
            AddOperation(operation);
        _part.Set(lengthOffset, _part.Count - countBefore);
    }

    private void AddOperation(Operation operation)
    {
        switch (operation.Kind)
        {
            case OperationKind.Get:
                _part.Add(GetCode);
                _part.Add(GetOrAddKey(_storeKeys.GetEntryKey(operation.Key)));
                break;
            case OperationKind.Put:
                _part.Add(operation.Lifetime is null ? PutCode : PutWithLifetimeCode);
                _part.Add(GetOrAddKey(_storeKeys.GetEntryKey(operation.Key)));
                _part.Add(GetOrAddGroupKey(operation.Key));
                _part.Add((operation.ExpectedVersion + 1) ?? 0); // The version is incremented, so that 0 can mean any version.
                _part.Add(operation.Value.Span);
                if (operation.Lifetime is { } lifetime)
                    AddLifetime(lifetime, operation.Key);
                break;
            case OperationKind.Delete:
                _part.Add(DeleteCode);
                _part.Add(GetOrAddKey(_storeKeys.GetEntryKey(operation.Key)));
                _part.Add(GetOrAddGroupKey(operation.Key));
                break;
            case OperationKind.GetGroup:
                _part.Add(GetGroupCode);
                _part.Add(GetOrAddKey(_storeKeys.GetGroupKey(operation.Key)));
                break;
            case OperationKind.Next:
                _part.Add(NextNumberCode);
                _part.Add(GetOrAddKey(_storeKeys.GetSequenceKey(operation.Key)));
                _part.Add(operation.Count);
                SequenceCall.AddRange(_part, operation.Range);
                break;
            default:
                _part.Add(NestedTransactionCode);
                AddTransaction(operation.Transaction!);
                break;
        }
    }

    private void AddComparison(Comparison comparison)
    {
        if (comparison.Lease is { } lease)
        {
            AddLeaseComparison(lease);
            return;
        }

        var key = comparison.Target switch
        {
            ComparisonTarget.GroupVersion => _storeKeys.GetGroupKey(comparison.Key),
            ComparisonTarget.NextNumber => _storeKeys.GetSequenceKey(comparison.Key),
            _ => _storeKeys.GetEntryKey(comparison.Key),
        };
        var position = GetOrAddKey(key);
        if (comparison is { Target: ComparisonTarget.Text, Operator: ComparisonOperator.Greater or ComparisonOperator.Less })
            _textOrderedPositions.Add(position);
        var operand = comparison.Target == ComparisonTarget.NextNumber
            ? $"{comparison.Operand} {SequenceCall.FormatRange(comparison.Range)}"
            : comparison.Operand;
        AddComparisonArguments(GetTargetCode(comparison.Target) + GetOperatorSymbol(comparison.Operator), position, operand);
    }

    // PinLocally returns the lease's ID, and prevents the next lease on the same lock in this process from reusing it. If the lease is no longer valid, its
    // ID might already have been reused, so send an empty ID, which makes the comparison fail.
    private void AddLeaseComparison(ILockLease lease)
    {
        var redisLease = ValidateLease(lease);
        var position = GetOrAddKey(StoreKeys.GetLockKey(redisLease.Name, redisLease.LockKey));
        var leaseId = redisLease.PinLocally();
        AddComparisonArguments(LeaseEqualsCode, position, leaseId ?? "");
    }

    // A lifetime determines when an entry is deleted. It's encoded as a TTL in microseconds, the position of a lock key, and a lease ID. Unused values are
    // 0 or empty.
    private void AddLifetime(Lifetime lifetime, string entryKey)
    {
        if (lifetime.Ttl is { } ttl)
        {
            _part.Add(ttl.Ticks / TimeSpan.TicksPerMicrosecond);
            _part.Add(0);
            _part.Add("");
            return;
        }

        var owner = lifetime switch
        {
            { DetachedLease: { } detached } => ResolveOwner(detached),
            { Session: { } session } => ResolveOwner(session, entryKey),
            _ => ResolveOwner(ValidateLease(lifetime.Lease!)),
        };
        _part.Add(0);
        _part.Add(GetOrAddKey(StoreKeys.GetLockKey(owner.Name, owner.LockKey)));
        _part.Add(owner.LeaseId);
    }

    private LifetimeOwner ResolveOwner(RedisLease lease)
    {
        var id = lease.PinLocally();
        if (id is not null)
            _lifetimeLeases.Add(lease);
        return new LifetimeOwner(lease.Name, lease.LockKey, id ?? NoLease);
    }

    private LifetimeOwner ResolveOwner(IDetachedLease lease)
    {
        if (lease is not RedisDetachedLease redisLease)
        {
            throw new ArgumentException(
                $"The detached lease on lock '{lease.Name}' is not in Redis ({lease.GetType().Name}). An entry in Redis can be bound only to a lease in Redis.",
                nameof(lease));
        }

        ThrowIfDifferentDatabase(redisLease.Database, "lock", redisLease.Name);
        return new LifetimeOwner(redisLease.Name, redisLease.Keys.Lock, redisLease.LeaseId);
    }

    private LifetimeOwner ResolveOwner(ILockSession session, string entryKey)
    {
        if (session is not RedisSession redisSession)
        {
            throw new ArgumentException(
                $"The session is not in Redis ({session.GetType().Name}). An entry in Redis can be bound only to a session in Redis.", nameof(session));
        }

        ThrowIfDifferentDatabase(redisSession.Lease.Database, "session", redisSession.Lease.Name);
        if (redisSession.SlotLeases is not { } leases)
            return ResolveOwner(redisSession.Lease);

        var slot = _storeKeys.GetEntryKey(entryKey).Slot;
        if (leases.Find(slot) is { } lease)
            return ResolveOwner(lease);
        _missingSlotLeases ??= [];
        _missingSlotLeases.Add((leases, slot));
        return new LifetimeOwner(redisSession.Lease.Name, leases.GetKeys(slot).Lock, NoLease);
    }

    private RedisLease ValidateLease(ILockLease lease)
    {
        if (lease is not RedisLease redisLease)
        {
            throw new ArgumentException(
                $"The lease on lock '{lease.Name}' is not in Redis ({lease.GetType().Name}). A transaction in Redis can depend only on leases in Redis.",
                nameof(lease));
        }

        if (redisLease.Database is null)
        {
            throw new ArgumentException(
                $"A transaction cannot depend on the lease on lock '{lease.Name}', because the lock is held on a quorum of servers.", nameof(lease));
        }

        ThrowIfDifferentDatabase(redisLease.Database, "lock", redisLease.Name);
        return redisLease;
    }

    private void ThrowIfDifferentDatabase(int? database, string ownerType, LockName name)
    {
        if (database != _database)
        {
            throw new ArgumentException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The {ownerType} '{name}' is in the logical database {database} of its server, and the store is in {_database}. "
                    + $"A transaction can depend only on locks in the store's own database. Use the same defaultDatabase for both connections."),
                "lease");
        }
    }

    private void AddComparisonArguments(string code, int position, string operand)
    {
        _part.Add(code);
        _part.Add(position);
        _part.Add(operand);
    }

    // Returns the position of the key of the entry's group, or 0 if the entry has no group.
    private int GetOrAddGroupKey(string key) => EntryNames.FindGroup(key) is { } name ? GetOrAddKey(_storeKeys.GetGroupKey(name)) : 0;

    // Returns the one-based position of the key.
    private int GetOrAddKey(StoreKey key)
    {
        if (_positions.TryGetValue(key.Text, out var position))
            return position;
        _keys.Add(key);
        _positions[key.Text] = _keys.Count;
        return _keys.Count;
    }

    private static string GetTargetCode(ComparisonTarget target) => target switch
    {
        ComparisonTarget.Version => "v",
        ComparisonTarget.CreateRevision => "c",
        ComparisonTarget.ModifyRevision => "m",
        ComparisonTarget.ChangeCount => "w",
        ComparisonTarget.Text => "t",
        ComparisonTarget.Number => "n",
        ComparisonTarget.Json => "j",
        ComparisonTarget.NextNumber => "s",
        _ => "g",
    };

    private static string GetOperatorSymbol(ComparisonOperator @operator) => @operator switch
    {
        ComparisonOperator.Equal => "=",
        ComparisonOperator.NotEqual => "!",
        ComparisonOperator.Greater => ">",
        _ => "<",
    };

    /// <summary>Identifies the lease that an entry is bound to.</summary>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct LifetimeOwner(LockName Name, string LockKey, string LeaseId);
}
