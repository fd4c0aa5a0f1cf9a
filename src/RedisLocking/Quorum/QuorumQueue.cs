using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>Sends a call to every server of a quorum, and delivers the majority's reply.</summary>
internal sealed class QuorumQueue(MonotonicClock clock, TimeSpan operationDeadline, Action<BatchedCall> send) : ICallQueue
{
    public void Send(BatchedCall call)
    {
        call.Deadline = clock.Now + operationDeadline;
        send(call);
    }

    public TimeSpan SentAt(BatchedCall call) => call.Deadline - operationDeadline;
}
