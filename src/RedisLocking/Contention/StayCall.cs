using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Represents a batched call to <c>stay.lua</c>, which keeps a queue entry alive and reports whether its coordinator must poll.</summary>
internal sealed class StayCall(LockCoordinator coordinator, string id, TimeSpan sent, bool withEcho) : BatchedCall
{
    public override LockKeys Keys => coordinator.Keys;

    public override string Id => id;

    public override string Argument => withEcho ? id + "!" : id;

    public override void OnReply(long reply) => coordinator.HandleStayReply(id, sent, StayReply.From(reply));

    public override void OnFailure(StoreFailure failure)
    {
        // The error might concern another lock in the batch. A poll gets the result for this lock.
        if (failure.IsLasting)
            coordinator.HandleStayReply(id, sent, reply: null);
        else
            coordinator.HandleAskFailure(id, joins: false, failure, Deadline);
    }
}
