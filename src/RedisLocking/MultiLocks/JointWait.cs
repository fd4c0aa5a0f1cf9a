using System.Threading.Tasks.Sources;
using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;
using RedisLocking.Waiting;

namespace RedisLocking.MultiLocks;

/// <summary>
/// Waits for several locks, one after the other. It asks for the next lock on the thread that granted the previous one.
/// When a holder releases the locks in the order in which it took them, the waiter that gets the first is therefore
/// already waiting for the second. All of them pass to the same next waiter in the process, without a round trip.
/// </summary>
internal sealed class JointWait(RedisLock[] locks, int[] order, LockTable table, TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    : Waiter(wait, onConflict, cancellation), IValueTaskSource<ILockLease?>
{
    private readonly ILockLease[] _leases = new ILockLease[locks.Length];
    private ManualResetValueTaskSourceCore<JointAttempt> _end = new() { RunContinuationsAsynchronously = true };
    private int _taken;

    // Each token that the previous lock has left is for a waiter that will come here next.
    public override int Followers => _taken > 0 && _leases[order[_taken - 1]] is RedisLease before ? before.PassesLeft : 0;

    protected override bool MayHoldLocks => true;

    private RedisLock NextLock => locks[order[_taken]];

    /// <summary>Starts to wait, for the rest of the time.</summary>
    public ValueTask<ILockLease?> Begin(TimeSpan left, TimeSpan now)
    {
        if (left == TimeSpan.Zero)
            MarkDue();
        Ask();
        return Joined(now - (Wait - left));
    }

    /// <summary>Starts the timeout. The waiter is already in the queue of the first lock.</summary>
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
            // This may run on the thread that passed on the previous lock, so the exception must go to the waiter only.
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
