using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Queues calls of one kind and sends them in batches. While batches are in flight, new calls wait and are sent together when a reply
/// arrives or is found to be slow. A call never waits just to fill a batch. In a Cluster, each call is sent individually and immediately,
/// because a script can access only one slot.
/// </summary>
/// <remarks>
/// A queued call doesn't need a timer, because the batches in flight have earlier deadlines and free up capacity when they complete.
/// </remarks>
internal sealed class CallQueue(ServerScript script, CallSender sender, ScriptRunner runner, TimeSpan operationDeadline)
{
    // Two batches keep Redis busy while one reply is being processed. With more, the batches would be smaller and each call would cost
    // more.
    private const int DefaultMaxInFlight = 2;

    // When replies are slow, a call can't afford to wait for another call's round trip, so additional batches are sent. This is the upper
    // limit, which prevents an unbounded number of batches from being sent to a stalled server.
    private const int MaxInFlight = 64;

    private readonly Lock _gate = new();
    private readonly Queue<StoreCall> _queuedCalls = new();
    private readonly HashSet<CallBatch> _slowBatches = [];
    private volatile ServerScript _script = script;
    private int _inFlightCount;

    public void Send(StoreCall call)
    {
        CallBatch? batch;
        lock (_gate)
        {
            _queuedCalls.Enqueue(call);
            batch = TakeNextBatch_NeedsGate(DefaultMaxInFlight + _slowBatches.Count);
        }

        if (batch is not null)
            _ = SendBatchesAsync(batch);
    }

    private async Task SendBatchesAsync(CallBatch batch)
    {
        var sending = sender.SendAsync(batch, OnSlow);
        while (true)
        {
            var replies = await sending.ConfigureAwait(false);
            var next = CompleteAndTakeNextBatch(batch);
            if (next is null)
            {
                DeliverReplies(batch, replies);
                return;
            }

            // Send the next batch before the replies are processed, so that Redis can work in the meantime.
            sending = sender.SendAsync(next, OnSlow);
            DeliverReplies(batch, replies);
            batch = next;
        }
    }

    private void OnSlow(CallBatch batch)
    {
        List<CallBatch> additionalBatches = [];
        lock (_gate)
        {
            _slowBatches.Add(batch);
            while (TakeNextBatch_NeedsGate(MaxInFlight) is { } next)
                additionalBatches.Add(next);
        }

        foreach (var next in additionalBatches)
            _ = SendBatchesAsync(next);
    }

    private void DeliverReplies(CallBatch batch, PartReply[]? replies)
    {
        // If there are no replies, the sender has already completed the calls.
        if (replies is null)
            return;

        for (var index = 0; index < replies.Length; index++)
        {
            var call = batch.Calls[index];
            var reply = replies[index];
            if (call.IsCompleted)
                continue;
            if (reply.Error is { } error && batch.Script.NeedsUndeclaredKeysFlag(error))
            {
                // The server rejected an undeclared key, so resend the call with the script that has the flag to allow such keys. Continue
                // to use that script, because most later calls need the same undeclared keys, such as the index keys.
                _script = batch.Script.Flagged;
                Send(call);
            }
            else
            {
                call.OnReply(reply);
            }
        }
    }

    private CallBatch? CompleteAndTakeNextBatch(CallBatch batch)
    {
        lock (_gate)
        {
            _inFlightCount--;
            _slowBatches.Remove(batch);
            if (batch.WasReplyDelayed)
                RestartDeadlines_NeedsGate();
            return TakeNextBatch_NeedsGate(DefaultMaxInFlight + _slowBatches.Count);
        }
    }

    // The queued calls have been waiting for this process instead of Redis, so that time must not count against them.
    private void RestartDeadlines_NeedsGate()
    {
        var deadline = runner.Clock.Now + operationDeadline;
        foreach (var call in _queuedCalls)
            call.Deadline = deadline;
    }

    private CallBatch? TakeNextBatch_NeedsGate(int limit)
    {
        if (_queuedCalls.Count == 0)
            return null;

        // The limit is ignored only if the server is known to be a Cluster. It still applies while the server type is unknown, for example
        // during an outage, because every attempt might then fail.
        var isAtLimit = _inFlightCount >= Math.Min(limit, MaxInFlight);
        if (isAtLimit && !runner.Connection.Cluster.IsKnownToBeCluster)
            return null;
        _inFlightCount++;
        var batch = new CallBatch(_queuedCalls.Dequeue(), _script);
        while (runner.Connection.Cluster.IsKnownToBeStandalone && _queuedCalls.TryPeek(out var next))
        {
            if (!batch.TryAdd(next))
                break;
            _queuedCalls.Dequeue();
        }

        return batch;
    }
}
