using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Represents a lock that is acquired first in RedisLocking and then in the old library.</summary>
/// <remarks>The <em>old library</em> is the lock library that the application is migrating from, such as DistributedLock or RedLock.net.</remarks>
internal sealed class TogetherLock(IDistributedLock inner, IOldLock old, bool isSemaphore, TogetherProvider provider) : DistributedLock(inner.Name)
{
    public bool BelongsTo(TogetherProvider other) => provider == other;

    public override FlowRules Rules => provider.Rules;

    public override bool ExcludesItself => !isSemaphore;

    public override LockAccess Access => (inner as DistributedLock)?.Access ?? base.Access;

    protected override async ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        // The inner provider detects deadlocks, so it must know which of its leases a waiting caller holds.
        if (wait != TimeSpan.Zero)
            FlowLeases.AddInnerToFlow<TogetherLease>(Rules, static lease => lease.Inner);
        var budget = new WaitBudget(provider.Time, wait);
        while (true)
        {
            ILockLease? lease;
            if (onConflict == OnConflict.Throw)
                lease = await inner.AcquireAsync(budget.Remaining, cancellationToken).ConfigureAwait(false);
            else
                lease = await inner.TryAcquireAsync(budget.Remaining, cancellationToken).ConfigureAwait(false);
            if (lease is null)
                return null;

            IOldLease? oldLease = null;
            try
            {
                oldLease = await AcquireOldAsync(lease, budget.Remaining, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                if (oldLease is null)
                    await lease.DisposeAsync().ConfigureAwait(false);
            }

            if (oldLease is not null)
                return TogetherLease.Start(lease, oldLease, provider);

            // Start over if the RedisLocking lease was lost during the wait for the old lock, for example because of its MaxHold.
            if (lease.Lost.IsCancellationRequested && budget.Remaining != TimeSpan.Zero)
                continue;

            if (onConflict == OnConflict.ReturnNull)
                return null;

            throw new LockConflictException(Name, wait);
        }
    }

    protected override ValueTask<LeaseHandle?> AcquireDetachedCoreAsync(TimeSpan wait, CancellationToken cancellationToken) =>
        throw TogetherLease.CreateDetachException(Name);

    /// <summary>Acquires the old lock. Returns null if the wait times out, or if <paramref name="lease"/> is lost during the wait.</summary>
    private async ValueTask<IOldLease?> AcquireOldAsync(ILockLease lease, TimeSpan wait, CancellationToken cancellationToken)
    {
        using var linkedCancellation = wait == TimeSpan.Zero ? null : CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, cancellationToken);
        try
        {
            return await old.TryAcquireAsync(wait, linkedCancellation?.Token ?? cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && lease.Lost.IsCancellationRequested)
        {
            return null;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Report the caller's cancellation token instead of the linked one.
            throw new OperationCanceledException(cancellationToken);
        }
        catch (Exception failure) when (failure is not LockException)
        {
            throw new LockUnavailableException(Name, $"The old library failed to acquire lock '{Name}': {failure.Message}", failure);
        }
    }
}
