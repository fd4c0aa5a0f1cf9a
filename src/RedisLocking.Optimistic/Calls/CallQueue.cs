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
internal sealed class CallQueue(RedisScript script, CallSender sender, ScriptRunner runner)
{
    // Two batches keep Redis busy while one reply is being processed. With more, the batches would be smaller and each call would cost
    // more.
    private const int DefaultMaxInFlight = 2;

    // On a slow network, a call can't afford to wait for another call's round trip, so more batches are sent. This limit bounds what is
    // sent to a stalled server.
    private const int MaxInFlight = 64;

    private readonly Lock _gate = new();
    private readonly Queue<StoreCall> _waiting = new();
    private readonly HashSet<CallBatch> _slowBatches = [];
    private volatile RedisScript _script = script;
    private int _inFlight;

    public void Send(StoreCall call)
    {
        CallBatch? batch;
        lock (_gate)
        {
            _waiting.Enqueue(call);
            batch = TakeNext_NeedsGate(DefaultMaxInFlight + _slowBatches.Count);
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
            var next = TakeNextAfterCompletion(batch);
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
        List<CallBatch> waiting = [];
        lock (_gate)
        {
            _slowBatches.Add(batch);
            while (TakeNext_NeedsGate(MaxInFlight) is { } next)
                waiting.Add(next);
        }

        foreach (var next in waiting)
            _ = SendBatchesAsync(next);
    }

    private void DeliverReplies(CallBatch batch, PartReply[]? replies)
    {
        for (var index = 0; index < replies?.Length; index++)
        {
            var call = batch.Calls[index];
            var reply = replies[index];
            if (call.IsCompleted)
                continue;
            if (reply.Error is { } error && batch.Script.NeedsFlag(error))
            {
                // Continue to use the flagged script, because most later calls need the same undeclared keys, such as the index keys.
                _script = batch.Script.Flagged;
                Send(call);
            }
            else
            {
                call.OnReply(reply);
            }
        }
    }

    private CallBatch? TakeNextAfterCompletion(CallBatch batch)
    {
        lock (_gate)
        {
            _inFlight--;
            _slowBatches.Remove(batch);
            return TakeNext_NeedsGate(DefaultMaxInFlight + _slowBatches.Count);
        }
    }

    private CallBatch? TakeNext_NeedsGate(int limit)
    {
        if (_waiting.Count == 0)
            return null;

        // Only a known Cluster is exempt from the limit. While the server type is unknown, for example during an outage, every attempt
        // might fail.
        if (_inFlight >= Math.Min(limit, MaxInFlight) && !runner.Connection.Cluster.IsKnownToBeCluster)
            return null;
        _inFlight++;
        var batch = new CallBatch(_waiting.Dequeue(), _script);
        while (runner.Connection.Cluster.IsKnownToBeStandalone && _waiting.TryPeek(out var next))
        {
            if (!batch.TryAdd(next))
                break;
            _waiting.Dequeue();
        }

        return batch;
    }
}
