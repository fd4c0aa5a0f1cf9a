using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Acquisition;

/// <summary>Represents an in-memory lock. Its holders are stored in the <see cref="InMemoryLockTable"/>.</summary>
internal sealed class InMemoryLock(LockName name, LockRequest request, LeaseTerms terms, InMemoryLockTable table) : DistributedLock(name)
{
    public LockRequest Request => request;

    public LeaseTerms Terms => terms;

    public bool BelongsTo(InMemoryLockTable other) => table == other;

    public override FlowRules Rules => table.Rules;

    public override bool ExcludesItself => request.Kind != InMemoryLockKind.Semaphore;

    public override LockAccess Access => new(request.Mode, request.Permits, terms.MinHold);

    protected override ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        try
        {
            if (wait == TimeSpan.Zero)
                return table.TryAcquire(Name, request, terms).ToLeaseTask(Name, wait, onConflict);

            var attempt = table.AcquireOrEnqueue(Name, request, terms, out var waiter);
            if (attempt is { } acquired)
                return acquired.ToLeaseTask(Name, wait, onConflict);
            return table.WaitAsync(waiter!, wait, onConflict, cancellationToken);
        }
        catch (LockUnavailableException lockTypeMismatch)
        {
            return ValueTask.FromException<ILockLease?>(lockTypeMismatch);
        }
    }
}
