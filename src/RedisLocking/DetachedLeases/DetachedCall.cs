using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.DetachedLeases;

/// <summary>Represents a batched call that renews or releases a detached lease.</summary>
internal sealed class DetachedCall(LockKeys keys, string id, BatchedTerms terms, MonotonicClock clock) : BatchedCall
{
    private readonly TaskCompletionSource<bool> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override LockKeys Keys => keys;

    public override string Id => id;

    public override BatchedTerms Terms => terms;

    /// <summary>Gets a task whose result indicates whether Redis still had the lease.</summary>
    public Task<bool> Result => _result.Task;

    /// <summary>Gets the time at which the call was sent. Redis started the TTL at that time or later.</summary>
    public TimeSpan Sent { get; private set; } = clock.Now;

    public override void OnSending(TimeSpan now) => Sent = now;

    public override void OnReply(long reply) => _result.SetResult(reply > 0);

    public override void OnFailure(StoreFailure failure) => _result.SetException(failure);
}
