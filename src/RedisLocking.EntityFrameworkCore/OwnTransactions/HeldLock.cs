using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Represents the lease of a single lock. All contexts that work under the lease share one instance.</summary>
internal sealed class HeldLock
{
    private static readonly ConditionalWeakTable<ILockLease, HeldLock> ByLease = [];

    private readonly DateTimeOffset _createdAt;
    private ImmutableList<GuardedTransaction> _transactions = [];

    private HeldLock(ILockLease lease, RunningRequest request)
    {
        Lease = lease;
        Request = request;
        Claim = FenceClaim.FromSingle(lease);
        _createdAt = Now;
    }

    public ILockLease Lease { get; }

    /// <summary>The first request that has worked under the lease.</summary>
    public RunningRequest Request { get; }

    public FenceClaim Claim { get; }

    /// <summary>Whether a context has recorded the token in any database.</summary>
    public bool WasRecorded => LeaseFenceState.GetAll(Lease).Any(static claim => claim.IsRecorded);

    public bool HasSuccessor => LeaseFenceState.GetAll(Lease).Any(static claim => claim.Successor is not null);

    /// <summary>
    /// Gets or sets the previous leases of this lock whose requests completed in the same scope before their changes were committed. This lease's token must
    /// not cause those changes to be rejected.
    /// </summary>
    public IReadOnlyList<HeldLock> PreviousLeases { get; set; } = [];

    /// <summary>Whether a transaction or unsaved changes depend on the lease after its request.</summary>
    public bool IsNeededLater { get; set; }

    /// <summary>
    /// Gets whether the lease's request has completed normally, and only a command that one of its tasks had already started still refers to the lease.
    /// </summary>
    public bool IsOutlived => Request.HasEnded && !IsNeededLater && !Lease.Lost.IsCancellationRequested && !FromCurrentFlow().Contains(this);

    /// <summary>
    /// Gets whether the lease is lost and so old that the cleanup might have removed a newer holder's row. A missing row then proves nothing.
    /// </summary>
    public bool MayOutliveRows => Lease.Lost.IsCancellationRequested && Now - _createdAt > FenceAge.Min / 2;

    public bool HasRead { get; set; }

    /// <summary>Whether a write has passed its check, or the application has obtained a transaction in which it can write without EF Core.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Whether any context or <see cref="SqlFence"/> might have committed a write under the lease.</summary>
    public bool MayHaveCommitted => HasWritten || LeaseFenceState.GetAll(Lease).Any(static claim => claim.HasGuarded);

    /// <summary>Gets or sets whether the handler has read while a previous holder could still commit.</summary>
    public bool HasUnprotectedRead { get; set; }

    /// <summary>The latest transaction that has recorded the token. Its rollback undoes that.</summary>
    public GuardedTransaction? RecordedIn { get; set; }

    /// <summary>The latest transaction that has written.</summary>
    public GuardedTransaction? WrittenIn { get; set; }

    private DateTimeOffset Now => (Request.Transactions?.Time ?? TimeProvider.System).GetUtcNow();

    /// <summary>Returns the exclusive locks of a request. Read locks and semaphore permits can't be fenced.</summary>
    public static IEnumerable<HeldLock> From(RunningRequest request) => request is { Lease: { } lease, Policy: { } policy } && policy.CanGuard()
        ? lease.Flatten().Select(single => ByLease.GetOrAdd(single, static (single, request) => new HeldLock(single, request), request))
        : [];

    /// <summary>Returns the instance for a lease that a request has already worked under.</summary>
    public static HeldLock From(ILockLease single) => ByLease.TryGetValue(single, out var held) ? held : throw new UnreachableException();

    /// <summary>Returns the exclusive locks of all requests in the current async flow.</summary>
    public static List<HeldLock> FromCurrentFlow() => [.. RunningRequest.InCurrentFlow().SelectMany(From)];

    public void AddTransaction(GuardedTransaction transaction) =>
        ImmutableInterlocked.Update(ref _transactions, static (all, added) => all.RemoveAll(other => !other.IsOpen).Add(added), transaction);

    public bool HasOpenTransactionOtherThan(GuardedTransaction transaction) => _transactions.Exists(other => !other.IsSameAs(transaction) && other.IsOpen);
}
