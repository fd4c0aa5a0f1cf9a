using System.Threading.Tasks.Sources;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents a caller that waits for a single lock. It continues on the thread pool or on its own blocked thread, never on the
/// thread that completed its wait.
/// </summary>
internal sealed class Caller(TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    : Waiter(wait, onConflict, cancellation), IValueTaskSource<ILockLease?>
{
    private ManualResetValueTaskSourceCore<LockAttempt> _end = new() { RunContinuationsAsynchronously = true };

    public ValueTask<ILockLease?> Task => new(this, _end.Version);

    public override void End(LockAttempt attempt)
    {
        Disarm();
        if (attempt.Lease is null && FindDeadlock(name: null, attempt) is { } deadlock)
            _end.SetException(deadlock);
        else
            _end.SetResult(attempt);
    }

    public override void Fail(Exception failure)
    {
        Disarm();
        _end.SetException(failure);
    }

    public ILockLease? GetResult(short token)
    {
        Unregister();
        return AddToFlow(_end.GetResult(token).ToLease(Queue.Name, Wait, OnConflict));
    }

    public ValueTaskSourceStatus GetStatus(short token) => _end.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        if (BlockedThread.Current is not { } thread)
        {
            _end.OnCompleted(continuation, state, token, flags);
            return;
        }

        using (thread.Capture())
            _end.OnCompleted(continuation, state, token, flags | ValueTaskSourceOnCompletedFlags.UseSchedulingContext);
    }
}
