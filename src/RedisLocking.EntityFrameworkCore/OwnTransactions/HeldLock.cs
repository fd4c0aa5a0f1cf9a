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

    private readonly ConcurrentDictionary<string, DatabaseClaim> _claims = new(StringComparer.Ordinal);

    private HeldLock(ILockLease lease, RunningRequest request) =>
        (Lease, Request, Claim) = (lease, request, new FenceClaim(lease.Name, lease.FencingToken, lease.LeaseId));

    public ILockLease Lease { get; }

    /// <summary>The first request that has worked under the lease.</summary>
    public RunningRequest Request { get; }

    public FenceClaim Claim { get; }

    /// <summary>Whether a context has raised the row of the lock in any database.</summary>
    public bool WasRaised => _claims.Any(static claim => claim.Value.IsRaised);

    public bool HasSuccessor => _claims.Any(static claim => claim.Value.Successor is not null);

    /// <summary>The leases of this lock that have ended in the same scope before their changes were committed. This one must not refuse them.</summary>
    public IReadOnlyList<HeldLock> Earlier { get; set; } = [];

    /// <summary>The locks of a request that have one holder at a time.</summary>
    public static IEnumerable<HeldLock> Of(RunningRequest request) => request is { Lease: { } lease, Policy: { } policy } && policy.CanGuard()
        ? lease.Singles().Select(single => OfLease.GetOrAdd(single, static (single, request) => new HeldLock(single, request), request))
        : [];

    /// <summary>The locks of all requests that the current flow runs under.</summary>
    public static List<HeldLock> OfFlow() => [.. RunningRequest.OfFlow().SelectMany(Of)];

    /// <param name="place">The fence table.</param>
    public DatabaseClaim In(string place) => _claims.GetOrAdd(place, static _ => new DatabaseClaim());
}
