using System.Runtime.CompilerServices;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Caches the locks of a request, so that all of its commands use the same <see cref="LockSet"/>.</summary>
internal sealed class RequestLocks
{
    private static readonly ConditionalWeakTable<RunningRequest, RequestLocks> ByRequest = [];

    private readonly ILockLease _lease;
    private Combination? _lastCombination;

    private RequestLocks(RunningRequest request, ILockLease lease)
    {
        _lease = lease;
        Locks = [.. lease.Flatten().Select(singleLease => HeldLock.GetOrCreate(singleLease, request))];
    }

    public LockSet Locks { get; }

    /// <summary>Returns the instance for a request, or null if it has no exclusive lock. Read locks and semaphore permits can't be fenced.</summary>
    public static RequestLocks? Find(RunningRequest request)
    {
        if (request is not { Lease: { } lease, Policy: { } policy } || !policy.CanGuard())
            return null;

        // An endpoint gets another lease if it acquires a lock after model binding.
        if (ByRequest.TryGetValue(request, out var cached) && ReferenceEquals(cached._lease, lease))
            return cached;

        var created = new RequestLocks(request, lease);
        ByRequest.AddOrUpdate(request, created);
        return created;
    }

    /// <summary>Returns the locks of the request, followed by the locks of its enclosing requests.</summary>
    public LockSet CombineWith(LockSet enclosing)
    {
        var combination = _lastCombination;
        if (combination is null || combination.Enclosing != enclosing)
        {
            combination = new Combination(enclosing, Locks.Union(enclosing));
            _lastCombination = combination;
        }

        return combination.All;
    }

    private sealed record Combination(LockSet Enclosing, LockSet All);
}
