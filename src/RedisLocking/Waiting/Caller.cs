using System.Threading.Tasks.Sources;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents a caller that waits for a single lock. It continues on the thread pool or on its own blocked thread, never on the
/// thread that completed its wait.
/// </summary>
internal sealed class Caller(TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    : Waiter(wait, onConflict, cancellation), IValueTaskSource<ILockLease?>
{
    private ManualResetValueTaskSourceCore<LockAttempt> _completion = new() { RunContinuationsAsynchronously = true };

    /// <summary>
    /// Gets or sets the record that tracks the lease in the caller's async flow. Null if this waiter isn't responsible for completing that record.
    /// </summary>
    public FlowEntry? FlowEntry { get; set; }

    public ValueTask<ILockLease?> Task => new(this, _completion.Version);

    public override void Complete(LockAttempt attempt)
    {
        Disarm();
        var deadlock = attempt.Lease is null ? FindDeadlock(name: null, attempt) : null;
        if (deadlock is not null)
            _completion.SetException(deadlock);
        else
            _completion.SetResult(attempt);
    }

    public override void Fail(Exception failure)
    {
        Disarm();
        _completion.SetException(failure);
    }

    public ILockLease? GetResult(short token)
    {
        UnregisterCancellation();
        var attempt = _completion.GetResult(token);
        var lease = attempt.ToLease(Queue.Name, Wait, OnConflict);
        FlowEntry?.Complete(lease);
        return lease;
    }

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        if (BlockedThread.Current is not { } thread)
        {
            _completion.OnCompleted(continuation, state, token, flags);
            return;
        }

        // The caller is blocking its thread, so resume it on that thread instead of depending on the thread pool.
        using (thread.EnterContext())
            _completion.OnCompleted(continuation, state, token, flags | ValueTaskSourceOnCompletedFlags.UseSchedulingContext);
    }
}
