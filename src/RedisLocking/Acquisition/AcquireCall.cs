using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Represents a call to <c>acquire.lua</c> whose reply is decoded as an <see cref="AcquireReply"/>.</summary>
internal abstract class AcquireCall : BatchedCall
{
    public sealed override void OnReply(long reply) => OnReply(AcquireReply.From(reply));

    protected abstract void OnReply(AcquireReply reply);
}
