using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>The lease of one lock, as all contexts see it that work under it.</summary>
internal sealed class HeldLock
{
    private static readonly ConditionalWeakTable<ILockLease, HeldLock> OfLease = [];

    private readonly ConcurrentDictionary<string, GuardedTransaction?> _raisedIn = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, HeldLock> _successorIn = new(StringComparer.Ordinal);

    private HeldLock(ILockLease lease, RunningRequest request) =>
        (Lease, Request, Claim) = (lease, request, new FenceClaim(lease.Name, lease.FencingToken, lease.LeaseId));

    public ILockLease Lease { get; }

    /// <summary>The first request that has worked under the lease.</summary>
    public RunningRequest Request { get; }

    public FenceClaim Claim { get; }

    /// <summary>Whether a context has raised the row of the lock in any database.</summary>
    public bool WasRaised => !_raisedIn.IsEmpty;

    public bool HasSuccessor => !_successorIn.IsEmpty;

    /// <summary>The locks of a request that have one holder at a time.</summary>
    public static IEnumerable<HeldLock> Of(RunningRequest request) => request is { Lease: { } lease, Policy: { } policy } && policy.CanGuard()
        ? lease.Singles().Select(single => OfLease.GetOrAdd(single, static (single, request) => new HeldLock(single, request), request))
        : [];

    /// <summary>The locks of all requests that the current flow runs under.</summary>
    public static List<HeldLock> OfFlow()
    {
        List<HeldLock> locks = [];
        for (var request = RunningRequest.Innermost; request is not null; request = request.Around)
            locks.AddRange(Of(request));
        return locks;
    }

    /// <summary>The lease whose claim counts for this one in a fence table.</summary>
    public HeldLock LatestIn(string place) => _successorIn.TryGetValue(place, out var successor) ? successor.LatestIn(place) : this;

    /// <summary>Notes that the same scope has taken the lock again, and that no other holder has used the database in between.</summary>
    public void NoteSuccessor(string place, HeldLock successor) => _successorIn[place] = successor;

    /// <summary>Notes where a context has raised the row.</summary>
    /// <param name="place">The fence table.</param>
    /// <param name="transaction">Null if the statement has committed by itself.</param>
    public void NoteRaised(string place, GuardedTransaction? transaction) => _raisedIn[place] = transaction;

    /// <summary>Whether another open transaction has raised the row. Then it keeps the next holder out, and this one would wait for it forever.</summary>
    public bool IsHeldBeside(string place, GuardedTransaction? own) =>
        _raisedIn.TryGetValue(place, out var other) && other is { IsOpen: true } && other != own && other.Holds(this);
}
