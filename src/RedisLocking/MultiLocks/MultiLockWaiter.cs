using System.Threading.Tasks.Sources;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;
using RedisLocking.Waiting;

namespace RedisLocking.MultiLocks;

/// <summary>
/// Waits for one of the locks of a <see cref="MultiLockAcquisition"/>, and then for the following locks that this process is already using. It stores
/// the leases in <c>leases</c>, which is in acquisition order like <c>locks</c>. The result is the conflict, or null if there was none.
/// </summary>
/// <remarks>
/// The waiter requests the next lock synchronously, on the thread that delivered the previous one. If a holder in this process releases its locks in
/// the same order, the waiter that receives the first lock is therefore already waiting when the second is released. The locks can then pass to the
/// same waiter without a round trip to Redis.
/// </remarks>
internal sealed class MultiLockWaiter(
    RedisLock[] locks, ILockLease?[] leases, int position, LockTable table, TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    : Waiter(wait, onConflict, cancellation), IValueTaskSource<MultiLockConflict?>
{
    private ManualResetValueTaskSourceCore<MultiLockConflict?> _completion = new() { RunContinuationsAsynchronously = true };
    private int _position = position;

    // Each time the previous lock passes to another waiter in this process, that waiter is expected to request the same next lock as this one.
    public override int ExpectedFollowers => PreviousLease is RedisLease previous ? previous.RemainingPasses : 0;

    protected override bool MayHoldLocks => true;

    private RedisLock CurrentLock => locks[_position];

    private ILockLease? PreviousLease => _position > 0 ? leases[_position - 1] : null;

    /// <summary>Joins the queue of the first lock, and starts the timeout.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="wasJustHeld">Whether Redis has just reported that the lock is held.</param>
    public ValueTask<MultiLockConflict?> Start(TimeSpan now, bool wasJustHeld)
    {
        if (Wait == TimeSpan.Zero)
            MarkTimedOut();
        Request(wasJustHeld);
        Arm(now);
        return new ValueTask<MultiLockConflict?>(this, _completion.Version);
    }

    public override RedisLease[] GetAcquired_NeedsGate() => [.. leases.Take(_position).OfType<RedisLease>()];

    public override void Complete(LockAttempt attempt)
    {
        if (attempt.Lease is not { } lease)
        {
            var name = CurrentLock.Name;
            SetResult(new MultiLockConflict(name, attempt.RetryAfter, FindDeadlock(name, attempt)));
            return;
        }

        leases[_position] = lease;
        if (!ShouldRequestNext())
        {
            SetResult(conflict: null);
            return;
        }

        _position++;
        Request(wasJustHeld: false);
        CheckTimeoutAndCancellation();
    }

    public override void Fail(Exception failure)
    {
        Disarm();
        _completion.SetException(failure);
    }

    MultiLockConflict? IValueTaskSource<MultiLockConflict?>.GetResult(short token)
    {
        UnregisterCancellation();
        return _completion.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<MultiLockConflict?>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<MultiLockConflict?>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    /// <summary>Returns whether the next lock is due in the acquisition order, and can't share a call with other locks.</summary>
    private bool ShouldRequestNext()
    {
        var holdsPreviousLocks = _position == 0 || PreviousLease is not null;
        var remainingCount = locks.Length - _position - 1;
        if (!holdsPreviousLocks || remainingCount == 0)
            return false;
        return remainingCount == 1 || table.GetUse(locks[_position + 1]) != LocalUse.None;
    }

    private void Request(bool wasJustHeld)
    {
        try
        {
            var immediateResult = table.Enqueue(CurrentLock, isLastAttempt: HasTimedOut, wasJustHeld, this);
            if (immediateResult is { } rejected)
                Complete(rejected);
        }
        catch (Exception failure) when (failure is ObjectDisposedException or LockUnavailableException)
        {
            // This can run on the thread that passed the previous lock, so the exception must be delivered only to the waiter.
            Fail(failure);
        }
    }

    private void SetResult(MultiLockConflict? conflict)
    {
        Disarm();
        _completion.SetResult(conflict);
    }
}
