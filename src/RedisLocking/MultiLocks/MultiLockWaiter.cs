using System.Threading.Tasks.Sources;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;
using RedisLocking.Waiting;

namespace RedisLocking.MultiLocks;

/// <summary>
/// Waits for multiple locks and acquires them one at a time, in the order that is specified by the indexes in <c>order</c>.
/// </summary>
/// <remarks>
/// The waiter requests the next lock synchronously, on the thread that delivered the previous one. If a holder in this process releases its locks in
/// the same order, the waiter that receives the first lock is therefore already waiting when the second is released. The locks can then pass to the
/// same waiter without a round trip to Redis.
/// </remarks>
internal sealed class MultiLockWaiter(RedisLock[] locks, int[] order, LockTable table, TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    : Waiter(wait, onConflict, cancellation), IValueTaskSource<MultiLockAttempt>
{
    private readonly ILockLease[] _leases = new ILockLease[locks.Length];
    private ManualResetValueTaskSourceCore<MultiLockAttempt> _completion = new() { RunContinuationsAsynchronously = true };
    private int _acquiredCount;

    // Each time the previous lock passes to another waiter in this process, that waiter is expected to request the same next lock as this one.
    public override int ExpectedFollowers => LastAcquired is RedisLease previous ? previous.RemainingPasses : 0;

    protected override bool MayHoldLocks => true;

    private RedisLock NextLock => locks[order[_acquiredCount]];

    private ILockLease? LastAcquired => _acquiredCount > 0 ? _leases[order[_acquiredCount - 1]] : null;

    /// <summary>Starts waiting for the remaining time.</summary>
    public ValueTask<MultiLockAttempt> Start(TimeSpan remaining, TimeSpan now)
    {
        if (remaining == TimeSpan.Zero)
            MarkTimedOut();
        RequestNext();
        var elapsed = Wait - remaining;
        return OnJoined(startedAt: now - elapsed);
    }

    /// <summary>Starts the timeout for a waiter that is already in the queue of the first lock.</summary>
    public ValueTask<MultiLockAttempt> OnJoined(TimeSpan startedAt)
    {
        Arm(startedAt);
        return new ValueTask<MultiLockAttempt>(this, _completion.Version);
    }

    public override RedisLease[] GetAcquired_NeedsGate() => Array.ConvertAll(order[.._acquiredCount], index => (RedisLease)_leases[index]);

    public override void Complete(LockAttempt attempt)
    {
        if (attempt.Lease is not { } lease)
        {
            var conflict = MultiLockAttempt.Conflict(NextLock.Name, attempt.RetryAfter) with { Deadlock = FindDeadlock(NextLock.Name, attempt) };
            ReleaseAcquired(() => _completion.SetResult(conflict));
            return;
        }

        _leases[order[_acquiredCount]] = lease;
        _acquiredCount++;
        if (_acquiredCount < order.Length)
        {
            RequestNext();
            CheckTimeoutAndCancellation();
            return;
        }

        Disarm();
        _completion.SetResult(MultiLockAttempt.AcquiredInOrder(_leases));
    }

    public override void Fail(Exception failure) => ReleaseAcquired(() => _completion.SetException(failure));

    MultiLockAttempt IValueTaskSource<MultiLockAttempt>.GetResult(short token)
    {
        UnregisterCancellation();
        return _completion.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<MultiLockAttempt>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<MultiLockAttempt>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    private void RequestNext()
    {
        try
        {
            var immediateResult = table.Enqueue(NextLock, isLastAttempt: HasTimedOut, this);
            if (immediateResult is { } rejected)
                Complete(rejected);
        }
        catch (Exception failure) when (failure is ObjectDisposedException or LockUnavailableException)
        {
            // This can run on the thread that passed the previous lock, so the exception must be delivered only to the waiter.
            Fail(failure);
        }
    }

    private void ReleaseAcquired(Action complete)
    {
        Disarm();
        _ = ReleaseAcquiredAsync(complete);
    }

    private async Task ReleaseAcquiredAsync(Action complete)
    {
        await MultiLock.ReleaseUnusedAsync(_leases, order, _acquiredCount).ConfigureAwait(false);
        complete();
    }
}
