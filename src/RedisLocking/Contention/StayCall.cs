using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Keeps a place in its queue, and finds out whether it must ask. Many share one script call.</summary>
internal sealed class StayCall(LockCoordinator coordinator, string id, TimeSpan sent, bool withEcho) : BatchedCall
{
    public override LockKeys Keys => coordinator.Keys;

    public override string Id => id;

    public override string Argument => withEcho ? id + "!" : id;

    public override void OnReply(long reply) => coordinator.HandleStayReply(id, sent, StayReply.From(reply));

    public override void OnFailure(StoreFailure failure)
    {
        // The refusal may be about another lock of the batch. An ask gets the answer for this one.
        if (failure.IsLasting)
            coordinator.HandleStayReply(id, sent, reply: null);
        else
            coordinator.HandleAskFailure(id, joins: false, failure, Deadline);
    }
}
