using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Represents a quorum call whose reply can be awaited.</summary>
internal sealed class AwaitableCall(LockKeys keys, string leaseId, BatchedTerms terms = default, string mark = "") : BatchedCall
{
    private readonly TaskCompletionSource<long> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override LockKeys Keys => keys;

    public override string Id => leaseId;

    public override string Argument => leaseId + mark;

    public override BatchedTerms Terms => terms;

    /// <summary>Gets the reply.</summary>
    /// <exception cref="StoreFailure">The servers didn't respond.</exception>
    public Task<long> Reply => _reply.Task;

    public override void OnReply(long reply) => _reply.TrySetResult(reply);

    public override void OnFailure(StoreFailure failure) => _reply.TrySetException(failure);
}
