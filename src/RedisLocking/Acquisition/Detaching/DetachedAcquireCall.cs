using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Represents a call that acquires a free lock as a detached lease. Redis completes the lease ID by appending the fencing token. The call is batched
/// with other acquire calls.
/// </summary>
internal sealed class DetachedAcquireCall(LockKeys keys, string idBeforeToken, TimeSpan ttl) : BatchedCall
{
    private readonly TaskCompletionSource<long> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override LockKeys Keys => keys;

    public override string Id => idBeforeToken;

    public override BatchedTerms Terms { get; } = new(LeaseClock.ToMilliseconds(ttl), TokenCount: 1);

    /// <summary>Gets the fencing token, or a value of 0 or less if another caller holds the lock.</summary>
    public Task<long> Reply => _reply.Task;

    public override void OnReply(long reply) => _reply.SetResult(reply);

    public override void OnFailure(StoreFailure failure) => _reply.SetException(failure);
}
