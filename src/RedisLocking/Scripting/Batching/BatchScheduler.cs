using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Timing;

namespace RedisLocking.Scripting;

/// <summary>
/// Decides when queued calls are sent. Calls to the same script form batches, and the batches that are sent together form a dispatch. Sending them
/// together shares the overhead of network packets and of waking the threads and the server, which costs more than running the scripts. A call's terms
/// are the arguments that apply to its whole batch, such as the TTL. A blocked thread is one that waits in a synchronous API of this library.
/// </summary>
/// <remarks>
/// <para>No call is delayed by a timer. Whenever a call is added or a reply arrives, the queued calls are sent if fewer than <c>maxInFlight</c>
/// dispatches are in flight and any of the following is true:</para>
/// <list type="bullet">
/// <item>Very few calls are in flight.</item>
/// <item>At least as many calls are queued as are in flight, so that Redis runs one group while this process prepares the next.</item>
/// <item>The last dispatch wasn't recent. Network latency then dominates, and waiting gains nothing.</item>
/// </list>
/// <para>
/// Otherwise, the calls wait for more calls or for the reply to a previous dispatch. Over a network, that reply takes a long time, so the calls are
/// flushed after the thread pool has run the callers that resumed at the same time. In a Cluster, each call is sent immediately and separately,
/// because a script can access only one hash slot.
/// </para>
/// <para>A call that a <see cref="BlockedThread"/> waits for is never delayed, because previous replies and the flush might depend on a starved thread
/// pool. Background calls can be delayed even if a blocked thread adds them.</para>
/// <para>The scheduler's gate also guards the <see cref="PendingCalls"/> of all of its queues.</para>
/// </remarks>
/// <param name="cluster">Indicates whether the server is a Cluster.</param>
/// <param name="clock">The clock.</param>
/// <param name="maxInFlight">The maximum number of dispatches in flight.</param>
internal sealed class BatchScheduler(ClusterDetection cluster, MonotonicClock clock, int maxInFlight)
{
    /// <summary>
    /// The maximum number of dispatches in flight for calls that callers wait for. It allows one dispatch per <see cref="MaxDelay"/> during a round
    /// trip of 2 ms.
    /// </summary>
    public const int MaxDispatchesInFlight = 8;

    /// <summary>
    /// The maximum number of dispatches in flight for background calls. One dispatch keeps Redis busy while the reply to the other is processed.
    /// </summary>
    public const int MaxInFlightInBackground = 2;

    // Until it's known whether the server is a Cluster, for example while it's down, each dispatch is likely to fail.
    private const int MaxInFlightUntilProbed = 2;

    // With fewer calls in flight, neither Redis nor this process is kept busy, so waiting for more calls would only add latency.
    private const int MinCallsInFlight = 4;

    // The number of calls that is enough to amortize the cost of a dispatch.
    private const int FullBatchSize = BatchedScript.MaxForegroundLocks;

    // The number of consecutive slow replies that indicates network latency rather than a temporary load spike.
    private const int SlowReplyThreshold = 32;

    // The time since the last dispatch after which queued calls no longer wait for more calls. It's longer than a dispatch takes over loopback, and
    // about the shortest round trip between two machines.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMicroseconds(250);

    private readonly Lock _gate = new();
    private readonly List<PendingCalls> _scriptsWithQueuedCalls = [];
    private int _dispatchesInFlight;
    private int _callsInFlight;
    private TimeSpan _lastDispatchAt;
    private bool _isFlushScheduled;
    private int _consecutiveSlowReplies;

    /// <summary>Adds a call. Returns the batches to send now as a linked list, or null if there are none.</summary>
    /// <param name="pending">The pending calls to the same script.</param>
    /// <param name="call">The call.</param>
    /// <param name="timeout">The time until the call's deadline.</param>
    /// <param name="skipsBatching">Whether the call must be sent in a separate batch.</param>
    /// <param name="late">Receives the calls that are too close to their deadline to be sent.</param>
    /// <param name="needsFlush">Whether the caller must schedule a call to <see cref="Flush"/>.</param>
    public ScriptBatch? Add(
        PendingCalls pending, BatchedCall call, TimeSpan timeout, bool skipsBatching, ref List<BatchedCall>? late, out bool needsFlush)
    {
        lock (_gate)
        {
            var now = clock.Now;
            call.Deadline = now + timeout;
            pending.Add(call, skipsBatching);
            if (!_scriptsWithQueuedCalls.Contains(pending))
            {
                var position = pending.IsSentFirst ? 0 : _scriptsWithQueuedCalls.Count;
                _scriptsWithQueuedCalls.Insert(position, pending);
            }

            var isCallerBlocked = !pending.RunsInBackground && BlockedThread.Current is not null;
            var next = TakeNext_NeedsGate(now, ref late, takesAll: isCallerBlocked);
            pending.StartTimer(now);

            var hasNetworkLatency = _consecutiveSlowReplies == SlowReplyThreshold;
            needsFlush = next is null && !_isFlushScheduled && _dispatchesInFlight < maxInFlight && hasNetworkLatency;
            _isFlushScheduled |= needsFlush;
            return next;
        }
    }

    /// <summary>Returns the batches of all queued calls, unless too many dispatches are in flight.</summary>
    /// <param name="late">Receives the calls that are too close to their deadline to be sent.</param>
    public ScriptBatch? Flush(ref List<BatchedCall>? late)
    {
        lock (_gate)
        {
            _isFlushScheduled = false;
            var now = clock.Now;

            // Backdate the last dispatch, so that the queued calls don't wait for more calls.
            _lastDispatchAt = now - MaxDelay;
            return TakeNext_NeedsGate(now, ref late);
        }
    }

    /// <summary>Removes a batch whose reply has arrived from its dispatch. Returns false if the batch was already abandoned.</summary>
    /// <param name="completed">The batch.</param>
    /// <param name="next">The batches to send now, or null.</param>
    /// <param name="late">Receives the calls that are too close to their deadline to be sent.</param>
    public bool TryComplete(ScriptBatch completed, out ScriptBatch? next, ref List<BatchedCall>? late)
    {
        lock (_gate)
        {
            next = null;
            if (completed.IsAbandoned)
                return false;
            var now = clock.Now;
            var isSlow = now - completed.Dispatch!.SentAt > 2 * MaxDelay;
            _consecutiveSlowReplies = isSlow ? Math.Min(_consecutiveSlowReplies + 1, SlowReplyThreshold) : 0;
            completed.IsReceived = true;
            RemoveFromDispatch_NeedsGate(completed);
            next = TakeNext_NeedsGate(now, ref late);
            return true;
        }
    }

    /// <summary>Stops tracking a batch whose reply is about to be delivered. Returns false if the batch was abandoned instead.</summary>
    public bool TryBeginDelivery(ScriptBatch batch)
    {
        lock (_gate)
        {
            batch.Pending.Remove(batch);
            return !batch.IsAbandoned;
        }
    }

    /// <summary>Removes the calls to a script whose deadline has passed. Returns the batches to send now, or null if there are none.</summary>
    /// <param name="pending">The pending calls to the script.</param>
    /// <param name="late">Receives the calls that weren't sent.</param>
    /// <param name="abandoned">Receives the batches that were dispatched. Their replies are ignored from now on.</param>
    public ScriptBatch? TakeOverdue(PendingCalls pending, ref List<BatchedCall>? late, ref List<ScriptBatch>? abandoned)
    {
        lock (_gate)
        {
            var now = clock.Now;
            pending.TakeOverdue(now, ref late, ref abandoned);
            if (abandoned is not null)
            {
                foreach (var batch in abandoned)
                {
                    pending.Remove(batch);
                    RemoveFromDispatch_NeedsGate(batch);
                }
            }

            var next = TakeNext_NeedsGate(now, ref late);
            pending.RestartTimer(now);
            return next;
        }
    }

    /// <inheritdoc cref="BatchingQueue.IsAboutToSend"/>
    public bool IsAboutToSend(PendingCalls pending, string leaseId)
    {
        lock (_gate)
            return pending.IsAboutToSend(leaseId);
    }

    /// <summary>Returns a batch to the pool.</summary>
    public void Recycle(ScriptBatch batch)
    {
        lock (_gate)
            batch.Pending.Recycle(batch);
    }

    /// <summary>Creates the next dispatch if one is due. Returns its first batch, or null if there's nothing to send now.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="late">Receives the calls that are too close to their deadline to be sent.</param>
    /// <param name="takesAll">Whether to dispatch all queued calls, regardless of the limits, because a blocked thread is waiting.</param>
    private ScriptBatch? TakeNext_NeedsGate(TimeSpan now, ref List<BatchedCall>? late, bool takesAll = false)
    {
        if (_scriptsWithQueuedCalls.Count == 0)
            return null;
        if (!takesAll && !ShouldDispatch_NeedsGate(now))
            return null;

        var dispatch = new Dispatch { SentAt = now };
        foreach (var pending in _scriptsWithQueuedCalls)
        {
            // The limit counts calls instead of batches, because calls with different terms need separate batches.
            var maxCallCount = int.MaxValue;
            if (!takesAll && !cluster.IsKnownToBeCluster)
                maxCallCount = dispatch.CallCount + (cluster.IsKnown ? pending.MaxCallsPerDispatch : 1);
            while (dispatch.CallCount < maxCallCount)
            {
                var batch = pending.TakeNext(now, ref late);
                if (batch is null)
                    break;
                batch.IsSynchronous = takesAll;
                dispatch.Add(batch);
            }
        }

        _scriptsWithQueuedCalls.RemoveAll(static pending => pending.WaitingCount == 0);
        if (dispatch.First is not { } next)
            return null;
        _dispatchesInFlight++;
        _callsInFlight += dispatch.CallCount;
        _lastDispatchAt = now;
        return next;
    }

    private void RemoveFromDispatch_NeedsGate(ScriptBatch batch)
    {
        if (batch.Dispatch is not { } dispatch)
            return;
        var wasLastBatch = dispatch.Remove(batch);
        if (!wasLastBatch)
            return;
        _dispatchesInFlight--;
        _callsInFlight -= dispatch.CallCount;
    }

    private bool ShouldDispatch_NeedsGate(TimeSpan now)
    {
        if (!cluster.IsKnownToBeStandalone)
            return cluster.IsKnownToBeCluster || _dispatchesInFlight < MaxInFlightUntilProbed;
        if (_dispatchesInFlight >= maxInFlight)
            return false;
        if (_callsInFlight < MinCallsInFlight)
            return true;

        var hasEnoughQueuedCalls = CountWaitingCalls_NeedsGate() >= Math.Min(_callsInFlight, FullBatchSize);
        return hasEnoughQueuedCalls || now - _lastDispatchAt >= MaxDelay;
    }

    private int CountWaitingCalls_NeedsGate()
    {
        var count = 0;
        foreach (var pending in _scriptsWithQueuedCalls)
            count += pending.WaitingCount;
        return count;
    }

    /// <summary>Represents the batches that are sent together.</summary>
    internal sealed class Dispatch
    {
        private int _pendingBatches;
        private ScriptBatch? _last;

        /// <summary>Gets the first batch. The batches are linked in the order in which they must be sent.</summary>
        public ScriptBatch? First { get; private set; }

        public TimeSpan SentAt { get; init; }

        /// <summary>Gets the total number of calls in all batches.</summary>
        public int CallCount { get; private set; }

        public void Add(ScriptBatch batch)
        {
            batch.Dispatch = this;
            First ??= batch;
            _last?.Next = batch;
            _last = batch;
            _pendingBatches++;
            CallCount += batch.Count;
        }

        /// <summary>Removes a completed or abandoned batch. Returns true if it was the last one.</summary>
        public bool Remove(ScriptBatch batch)
        {
            batch.Dispatch = null;
            _pendingBatches--;
            return _pendingBatches == 0;
        }
    }
}
