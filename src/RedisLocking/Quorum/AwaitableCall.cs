using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Represents a quorum call whose reply can be awaited.</summary>
/// <param name="keys">The keys of the lock.</param>
/// <param name="leaseId">The lease ID.</param>
/// <param name="terms">The TTL and the number of fencing tokens to request, if the script needs them.</param>
/// <param name="idSuffix">A suffix that is appended to the lease ID in the script's argument.</param>
internal sealed class AwaitableCall(LockKeys keys, string leaseId, BatchedTerms terms = default, string idSuffix = "") : BatchedCall
{
    private readonly TaskCompletionSource<long> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override LockKeys Keys => keys;

    public override string Id => leaseId;

    public override string Argument => leaseId + idSuffix;

    public override BatchedTerms Terms => terms;

    /// <summary>Gets the reply.</summary>
    /// <exception cref="StoreFailure">The servers didn't respond.</exception>
    public Task<long> Reply => _reply.Task;

    public override void OnReply(long reply) => _reply.TrySetResult(reply);

    public override void OnFailure(StoreFailure failure) => _reply.TrySetException(failure);
}
