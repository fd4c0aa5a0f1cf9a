using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Testing.Faults;
using RedisLocking.Testing.Leases;

namespace RedisLocking.Testing.Locks;

/// <summary>A lock of the in-memory provider, with the faults that the test sets.</summary>
/// <param name="inside">The same lock in the in-memory provider.</param>
/// <param name="excluding">A lock in the in-memory provider that excludes this one.</param>
/// <param name="maxHold">The longest hold of its leases.</param>
/// <param name="isSemaphore">Whether one caller may hold the lock several times.</param>
/// <param name="store">The shared state of this <see cref="TestLocks"/>.</param>
/// <param name="session">If the lock belongs to a session: called for each lease.</param>
internal sealed class TestLock(IDistributedLock inside, IDistributedLock excluding, TimeSpan? maxHold, bool isSemaphore, TestStore store, Action<TestLease>? session = null) : DistributedLock(inside.Name)
{
    public IDistributedLock Inside => inside;

    public TimeSpan? MaxHold => maxHold;

    /// <summary>Whether the lock stands for a candidate of an election.</summary>
    public bool IsCampaign { get; init; }

    public bool IsOf(TestStore other) => store == other;

    /// <summary>Called for each lease, if the lock belongs to a session. Otherwise null.</summary>
    public Action<TestLease>? Session => session;

    /// <summary>Creates the lease for one of the in-memory provider.</summary>
    public TestLease Grant(ILockLease granted)
    {
        var lease = store.Grant(granted, maxHold);
        session?.Invoke(lease);
        return lease;
    }

    /// <summary>If the test holds the lock, takes it before the code under test requests it.</summary>
    public ValueTask TakeForOtherHolderAsync() => store.Faults.Find<HoldFault>(Name) is { } otherHolder ? otherHolder.TakeAsync(excluding) : ValueTask.CompletedTask;

    public override FlowRules Rules => store.Rules;

    public override bool ExcludesItself => !isSemaphore;

    public override LockAccess Access => (inside as DistributedLock)?.Access ?? base.Access;

    protected override async ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        try
        {
            var asked = store.Time.GetTimestamp();
            await store.ReachOrThrowAsync([Name], cancellationToken).ConfigureAwait(false);
            await TakeForOtherHolderAsync().ConfigureAwait(false);

            if (await AcquireInsideAsync(WaitLeft(wait, asked), onConflict, cancellationToken).ConfigureAwait(false) is { } granted)
                return Grant(granted);

            store.History.Add(LockEventKind.Refused, Name);
            return null;
        }
        catch (LockConflictException)
        {
            store.History.Add(LockEventKind.Refused, Name);
            throw;
        }
        catch (LockUnavailableException)
        {
            store.History.Add(LockEventKind.Unavailable, Name);
            throw;
        }
    }

    private async ValueTask<ILockLease?> AcquireInsideAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (wait != TimeSpan.Zero && !IsCampaign && store.Faults.Find<HoldFault>(Name) is { IsDeadlock: true })
            return onConflict == OnConflict.Throw ? throw HoldFault.DeadlockOf(Name) : null;

        if (Rules.Searches(wait))
            store.LendInnerLeases();
        return onConflict == OnConflict.Throw
            ? await inside.AcquireAsync(wait, cancellationToken).ConfigureAwait(false)
            : await inside.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
    }

    // The delay of a slow store counts towards the wait, as in a real store.
    private TimeSpan WaitLeft(TimeSpan wait, long asked)
    {
        if (wait == Timeout.InfiniteTimeSpan)
            return wait;
        var left = wait - store.Time.GetElapsedTime(asked);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }
}
