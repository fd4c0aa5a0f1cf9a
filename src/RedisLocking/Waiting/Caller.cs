using System.Threading.Tasks.Sources;
using RedisLocking.Flows;
using RedisLocking.Locks;

namespace RedisLocking.Waiting;

/// <summary>A caller that waits for one lock. It continues on the thread pool and never on the thread that ended its wait.</summary>
internal sealed class Caller(TimeSpan wait, OnConflict onConflict, CancellationToken cancellation) : Waiter(wait, onConflict, cancellation), IValueTaskSource<ILockLease?>
{
    private ManualResetValueTaskSourceCore<LockAttempt> _end = new() { RunContinuationsAsynchronously = true };

    public ValueTask<ILockLease?> Task => new(this, _end.Version);

    /// <summary>Gets the lease before the caller continues.</summary>
    public FlowEntry? Entry { get; set; }

    public override void End(LockAttempt attempt)
    {
        Disarm();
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
        var lease = _end.GetResult(token).ToLease(Queue.Name, Wait, OnConflict);
        Entry?.Complete(lease);
        return lease;
    }

    public ValueTaskSourceStatus GetStatus(short token) => _end.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _end.OnCompleted(continuation, state, token, flags);
}
