using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Represents a batched call to <c>stay.lua</c>, which keeps a queue entry alive and reports whether its coordinator must poll.</summary>
internal sealed class KeepAliveCall(LockCoordinator coordinator, string id, TimeSpan sentAt, bool withProbe) : BatchedCall
{
    public override LockKeys Keys => coordinator.Keys;

    public override string Id => id;

    /// <summary>Gets the lease ID, followed by an exclamation mark if the script should also publish a probe message.</summary>
    public override string Argument => withProbe ? id + "!" : id;

    public override void OnReply(long reply) => coordinator.HandleKeepAliveReply(id, sentAt, KeepAliveReply.From(reply));

    public override void OnFailure(StoreFailure failure)
    {
        // The error might concern another lock in the batch. A poll gets the result for this lock.
        if (failure.IsPermanent)
            coordinator.HandleKeepAliveReply(id, sentAt, reply: null);
        else
            coordinator.HandlePollFailure(id, joinsQueue: false, failure, Deadline);
    }
}
