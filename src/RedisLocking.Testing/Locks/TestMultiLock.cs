using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Testing.Leases;

namespace RedisLocking.Testing.Locks;

/// <summary>Acquires multiple locks together. Each of them can have separate faults.</summary>
/// <param name="locks">The locks.</param>
/// <param name="inner">The equivalent combined lock of the in-memory provider.</param>
/// <param name="store">The shared state of this <see cref="TestLocks"/>.</param>
internal sealed class TestMultiLock(TestLock[] locks, IDistributedLock inner, TestStore store) : MultiLock(locks, store.Time)
{
    protected override async ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        // With a nonzero wait, the locks are requested one at a time, and the lock that can't be acquired records the event.
        if (wait != TimeSpan.Zero)
            return await base.AcquireCoreAsync(wait, onConflict, cancellationToken).ConfigureAwait(false);

        try
        {
            // Always request an exception, because it identifies the conflicting lock for the history.
            return await base.AcquireCoreAsync(wait, OnConflict.Throw, cancellationToken).ConfigureAwait(false);
        }
        catch (LockConflictException conflict)
        {
            store.History.Add(LockEventKind.Refused, conflict.Name);
            if (onConflict == OnConflict.ReturnNull)
                return null;
            throw;
        }
    }

    protected override async ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken)
    {
        try
        {
            await store.SimulateCallOrThrowAsync([.. locks.Select(part => part.Name)], cancellationToken).ConfigureAwait(false);
            foreach (var part in locks)
                await part.AcquireForSimulatedHolderAsync().ConfigureAwait(false);

            var lease = await inner.AcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
            return WrapLeases(lease);
        }
        catch (LockConflictException conflict)
        {
            return new MultiLockConflict(conflict.Name, conflict.RetryAfter);
        }
        catch (LockUnavailableException unavailable)
        {
            store.History.Add(LockEventKind.Unavailable, unavailable.Name);
            throw;
        }
    }

    private AcquiredParts WrapLeases(ILockLease combinedLease)
    {
        var leases = combinedLease.Parts.Select((lease, index) => locks[index].WrapLease(lease));
        return new AcquiredParts([.. leases]);
    }
}
