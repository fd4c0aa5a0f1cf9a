using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>A call of <c>acquire.lua</c> that gets its answer decoded.</summary>
internal abstract class AcquireCall : BatchedCall
{
    public sealed override void OnReply(long reply) => OnReply(AskReply.From(reply));

    protected abstract void OnReply(AskReply reply);
}
