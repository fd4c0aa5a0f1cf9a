using System.Collections;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Represents an immutable, ordered set of locks.</summary>
/// <remarks>
/// A request can have hundreds of locks and send a command for each of them, so a command must not sort or copy the locks. An operation that changes nothing
/// therefore returns the same instance, which caches its sort order and its fence entries.
/// </remarks>
[CollectionBuilder(typeof(LockSet), nameof(Create))]
internal sealed class LockSet : IReadOnlyList<HeldLock>
{
    private static readonly LockSet Empty = new([]);

    private readonly HeldLock[] _locks;

    // A union extends these sets instead of building new ones, because a transaction can gain hundreds of locks one by one.
    private ImmutableHashSet<HeldLock>? _lookup;
    private ImmutableHashSet<LockName>? _names;

    private LockSet(HeldLock[] locks) => _locks = locks;

    public int Count => _locks.Length;

    /// <summary>
    /// Gets the locks sorted by name, and the leases of one lock from the newest to the oldest. Transactions that lock their fence rows in this order can't
    /// deadlock.
    /// </summary>
    public LockSet Sorted => field ??= Count <= 1
        ? this
        : new([.. _locks.OrderBy(held => held.Entry.Name.Value, StringComparer.Ordinal).ThenByDescending(held => held.Entry.Token.Value)]);

    /// <summary>Gets the values that the leases record in their fence rows.</summary>
    public FenceEntry[] Entries => field ??= Array.ConvertAll(_locks, held => held.Entry);

    /// <summary>Gets a value indicating whether the set has multiple leases of one lock.</summary>
    public bool HasRepeatedNames => Count > 1 && (_names ??= [.. Names]).Count < Count;

    private IEnumerable<LockName> Names => _locks.Select(static held => held.Entry.Name);

    public HeldLock this[int index] => _locks[index];

    public static LockSet Create(ReadOnlySpan<HeldLock> locks) => locks.Length switch
    {
        0 => Empty,
        1 => new([locks[0]]),
        _ => new([.. locks.ToArray().Distinct()]),
    };

    public bool Contains(HeldLock held) => Count <= 1 ? Array.IndexOf(_locks, held) >= 0 : (_lookup ??= [.. _locks]).Contains(held);

    public bool Exists(Predicate<HeldLock> match) => Array.Exists(_locks, match);

    public bool TrueForAll(Predicate<HeldLock> match) => Array.TrueForAll(_locks, match);

    public void ForEach(Action<HeldLock> action) => Array.ForEach(_locks, action);

    public HeldLock? Find(Predicate<HeldLock> match) => Array.Find(_locks, match);

    /// <summary>Returns the locks that match. The predicate is called once for each lock.</summary>
    public LockSet FindAll(Predicate<HeldLock> match)
    {
        var index = 0;
        while (index < Count && match(_locks[index]))
            index++;
        if (index == Count)
            return this;
        if (Count == 1)
            return Empty;

        List<HeldLock> found = [.. _locks.AsSpan(0, index)];
        foreach (var held in _locks.AsSpan(index + 1))
        {
            if (match(held))
                found.Add(held);
        }

        return found.Count == 0 ? Empty : new([.. found]);
    }

    public LockSet Except(LockSet other)
    {
        if (Count == 0 || other.Count == 0)
            return this;

        return other == this ? Empty : FindAll(held => !other.Contains(held));
    }

    public LockSet Union(LockSet other)
    {
        if (Count == 0)
            return other;

        var added = other.Except(this);
        if (added.Count == 0)
            return this;

        return new([.. _locks, .. added._locks]) { _lookup = _lookup?.Union(added._locks), _names = _names?.Union(added.Names) };
    }

    public IEnumerator<HeldLock> GetEnumerator() => _locks.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
