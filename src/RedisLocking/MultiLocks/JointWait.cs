using System.Threading.Tasks.Sources;
using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;
using RedisLocking.Waiting;

namespace RedisLocking.MultiLocks;

/// <summary>
/// Waits for multiple locks, one at a time. It requests the next lock on the thread that delivered the previous one. When a holder releases the locks
/// in acquisition order, the waiter that receives the first lock is therefore already waiting for the second, and all locks pass to the same local
/// waiter without a round trip.
/// </summary>
internal sealed class JointWait(RedisLock[] locks, int[] order, LockTable table, TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    : Waiter(wait, onConflict, cancellation), IValueTaskSource<ILockLease?>
{
    private readonly ILockLease[] _leases = new ILockLease[locks.Length];
    private ManualResetValueTaskSourceCore<JointAttempt> _end = new() { RunContinuationsAsynchronously = true };
    private int _taken;

    // Each fencing token that remains for the previous lock represents a waiter that will request this lock next.
    public override int Followers => _taken > 0 && _leases[order[_taken - 1]] is RedisLease before ? before.PassesLeft : 0;

    protected override bool MayHoldLocks => true;

    private RedisLock NextLock => locks[order[_taken]];

    /// <summary>Starts waiting for the remaining time.</summary>
    public ValueTask<ILockLease?> Begin(TimeSpan left, TimeSpan now)
    {
        if (left == TimeSpan.Zero)
            MarkDue();
        Ask();
        return Joined(now - (Wait - left));
    }

    /// <summary>Starts the timeout for a waiter that is already in the queue of the first lock.</summary>
    public ValueTask<ILockLease?> Joined(TimeSpan began)
    {
        Arm(began);
        return new ValueTask<ILockLease?>(this, _end.Version);
    }

    public override RedisLease[] Taken_NeedsGate() => Array.ConvertAll(order[.._taken], index => (RedisLease)_leases[index]);

    public override void End(LockAttempt attempt)
    {
        if (attempt.Lease is not { } lease)
        {
            var conflict = JointAttempt.Conflict(NextLock.Name, attempt.RetryAfter) with { Deadlock = FindDeadlock(NextLock.Name, attempt) };
            GiveBack(() => _end.SetResult(conflict));
            return;
        }

        _leases[order[_taken]] = lease;
        _taken++;
        if (_taken < order.Length)
        {
            Ask();
            CheckFlags();
            return;
        }

        Disarm();
        _end.SetResult(JointAttempt.Granted(_leases));
    }

    public override void Fail(Exception failure) => GiveBack(() => _end.SetException(failure));

    ILockLease? IValueTaskSource<ILockLease?>.GetResult(short token)
    {
        Unregister();
        return AddToFlow(_end.GetResult(token).ToLease(order, Wait, OnConflict));
    }

    ValueTaskSourceStatus IValueTaskSource<ILockLease?>.GetStatus(short token) => _end.GetStatus(token);

    void IValueTaskSource<ILockLease?>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _end.OnCompleted(continuation, state, token, flags);

    private void Ask()
    {
        try
        {
            if (table.Ask(NextLock, asksOnce: IsDue, this) is { } refused)
                End(refused);
        }
        catch (Exception failure) when (failure is ObjectDisposedException or LockUnavailableException)
        {
            // This can run on the thread that passed the previous lock, so the exception must be delivered only to the waiter.
            Fail(failure);
        }
    }

    private void GiveBack(Action end)
    {
        Disarm();
        _ = GiveBackAsync(end);
    }

    private async Task GiveBackAsync(Action end)
    {
        await JointLock.GiveBackAsync(_leases, order, _taken).ConfigureAwait(false);
        end();
    }
}
