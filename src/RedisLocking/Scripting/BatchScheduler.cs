using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Timing;

namespace RedisLocking.Scripting;

/// <summary>
/// Decides when waiting calls are sent. Calls of all scripts are sent together, because they then share what costs more than
/// the scripts themselves: packets, and waking the threads and the server.
/// </summary>
/// <remarks>
/// No timer delays a call. When a call or an answer arrives, the waiting calls are sent if
/// <list type="bullet">
/// <item>very few calls are unanswered;</item>
/// <item>or as many calls wait as are unanswered, so that Redis works on some while this process prepares the others;</item>
/// <item>or the last dispatch was a while ago. The network then takes longer than all the work, and waiting saves nothing.</item>
/// </list>
/// Otherwise they wait for an answer to an earlier dispatch, or for more calls. On a network that answer is far away, so they are
/// flushed when the thread pool has run the callers that were woken with them. In a Cluster, each call is sent at once and
/// alone, because a script must stay in one slot.
/// <para>The call of a <see cref="BlockedThread"/> never waits, because the earlier answers and the flush may need a starved thread pool.</para>
/// <para>The gate of the scheduler also guards the <see cref="PendingCalls"/> of all its queues.</para>
/// </remarks>
/// <param name="cluster">Whether the server is a Cluster.</param>
/// <param name="clock">The clock.</param>
/// <param name="maxInFlight">How many dispatches may be unanswered.</param>
internal sealed class BatchScheduler(ClusterDetection cluster, MonotonicClock clock, int maxInFlight)
{
    /// <summary>For calls whose answers are awaited. Enough to send one dispatch in each <see cref="MaxDelay"/> of a round trip of 2 ms.</summary>
    public const int MaxInFlight = 8;

    /// <summary>For background calls. One dispatch keeps Redis busy while the answer to the other is processed.</summary>
    public const int MaxInFlightInBackground = 2;

    // Until the kind of the server is known, for example while it is down, each dispatch probably fails.
    private const int MaxInFlightUntilProbed = 2;

    // So few calls keep neither side busy. Waiting for more would save nothing and cost time.
    private const int MinInFlight = 4;

    // This many calls share the costs well enough.
    private const int FullBatch = BatchedScript.MostLocksAwaited;

    // So many slow answers in a row show a network, and not a busy moment.
    private const int SlowAnswersOfNetwork = 32;

    // Longer than a dispatch takes on the loopback, and as long as it takes at best between two machines.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMicroseconds(250);

    private readonly Lock _gate = new();
    private readonly List<PendingCalls> _waiting = [];
    private int _dispatches;
    private int _calls;
    private TimeSpan _lastDispatch;
    private bool _awaitsFlush;
    private int _slowAnswers;

    /// <summary>Adds a call. Returns the batches to send now, each with a reference to the next, or null.</summary>
    /// <param name="pending">The calls of the same script.</param>
    /// <param name="call">The call.</param>
    /// <param name="timeout">The time until its deadline.</param>
    /// <param name="alone">Whether it must not share a batch.</param>
    /// <param name="late">Receives the calls for which it is too late to be sent.</param>
    /// <param name="needsFlush">Whether the caller must queue a call of <see cref="Flush"/>.</param>
    public ScriptBatch? Add(PendingCalls pending, BatchedCall call, TimeSpan timeout, bool alone, ref List<BatchedCall>? late, out bool needsFlush)
    {
        lock (_gate)
        {
            var now = clock.Now;
            call.Deadline = now + timeout;
            pending.Add(call, alone);
            if (!_waiting.Contains(pending))
                _waiting.Insert(pending.GoesFirst ? 0 : _waiting.Count, pending);
            var next = TakeNext_NeedsGate(now, ref late, takesAll: !pending.InBackground && BlockedThread.Current is not null);
            pending.StartTimer(now);
            needsFlush = next is null && !_awaitsFlush && _dispatches < maxInFlight && _slowAnswers == SlowAnswersOfNetwork;
            _awaitsFlush |= needsFlush;
            return next;
        }
    }

    /// <summary>Returns the batches of the waiting calls, unless too many dispatches are unanswered.</summary>
    public ScriptBatch? Flush(ref List<BatchedCall>? late)
    {
        lock (_gate)
        {
            _awaitsFlush = false;
            var now = clock.Now;
            _lastDispatch = now - MaxDelay;
            return TakeNext_NeedsGate(now, ref late);
        }
    }

    /// <summary>Removes an answered batch. Returns false if it was abandoned before.</summary>
    /// <param name="answered">The batch.</param>
    /// <param name="next">The batches to send now, or null.</param>
    /// <param name="late">Receives the calls for which it is too late to be sent.</param>
    public bool TryEnd(ScriptBatch answered, out ScriptBatch? next, ref List<BatchedCall>? late)
    {
        lock (_gate)
        {
            next = null;
            if (answered.IsAbandoned)
                return false;
            var now = clock.Now;
            _slowAnswers = now - answered.Dispatch!.SentAt > 2 * MaxDelay ? Math.Min(_slowAnswers + 1, SlowAnswersOfNetwork) : 0;
            End_NeedsGate(answered);
            next = TakeNext_NeedsGate(now, ref late);
            return true;
        }
    }

    /// <summary>Removes the calls of a script whose deadline has passed. Returns the batches to send now, or null.</summary>
    /// <param name="pending">The calls of the script.</param>
    /// <param name="late">Receives the calls that were not sent.</param>
    /// <param name="abandoned">Receives the batches that were sent. Their answers no longer count.</param>
    public ScriptBatch? TakeOverdue(PendingCalls pending, ref List<BatchedCall>? late, ref List<ScriptBatch>? abandoned)
    {
        lock (_gate)
        {
            var now = clock.Now;
            pending.TakeOverdue(now, ref late, ref abandoned);
            if (abandoned is not null)
                abandoned.ForEach(End_NeedsGate);
            var next = TakeNext_NeedsGate(now, ref late);
            pending.RestartTimer(now);
            return next;
        }
    }

    /// <summary>Keeps a batch for later calls.</summary>
    public void Recycle(ScriptBatch batch)
    {
        lock (_gate)
            batch.Pending.Recycle(batch);
    }

    private ScriptBatch? TakeNext_NeedsGate(TimeSpan now, ref List<BatchedCall>? late, bool takesAll = false)
    {
        if (_waiting.Count == 0 || !(takesAll || IsTime_NeedsGate(now)))
            return null;

        var dispatch = new Dispatch { SentAt = now };
        foreach (var pending in _waiting)
        {
            // The limit is on calls, because calls with different terms need a batch each.
            var limit = takesAll || cluster.IsKnownToBeCluster ? int.MaxValue : dispatch.Calls + (cluster.IsKnown ? pending.CallsInDispatch : 1);
            while (dispatch.Calls < limit && pending.TakeNext(now, ref late) is { } batch)
                dispatch.Add(batch);
        }

        _waiting.RemoveAll(static pending => pending.WaitingCount == 0);
        if (dispatch.First is not { } next)
            return null;
        _dispatches++;
        _calls += dispatch.Calls;
        _lastDispatch = now;
        return next;
    }

    private void End_NeedsGate(ScriptBatch batch)
    {
        batch.Pending.Remove(batch);
        var dispatch = batch.Dispatch!;
        if (!dispatch.Remove(batch))
            return;
        _dispatches--;
        _calls -= dispatch.Calls;
    }

    private bool IsTime_NeedsGate(TimeSpan now)
    {
        if (!cluster.IsKnownToBeNoCluster)
            return cluster.IsKnownToBeCluster || _dispatches < MaxInFlightUntilProbed;
        return _dispatches < maxInFlight
            && (_calls < MinInFlight || WaitingCount_NeedsGate() >= Math.Min(_calls, FullBatch) || now - _lastDispatch >= MaxDelay);
    }

    private int WaitingCount_NeedsGate()
    {
        var count = 0;
        foreach (var pending in _waiting)
            count += pending.WaitingCount;
        return count;
    }

    /// <summary>The batches that were sent at the same time.</summary>
    internal sealed class Dispatch
    {
        private int _unanswered;
        private ScriptBatch? _last;

        /// <summary>The first batch. Each has a reference to the next, in the order in which they must be sent.</summary>
        public ScriptBatch? First { get; private set; }

        public TimeSpan SentAt { get; init; }

        /// <summary>The number of calls in all batches.</summary>
        public int Calls { get; private set; }

        public void Add(ScriptBatch batch)
        {
            batch.Dispatch = this;
            First ??= batch;
            _last?.Next = batch;
            _last = batch;
            _unanswered++;
            Calls += batch.Count;
        }

        /// <summary>Removes an answered or abandoned batch. Returns true if it was the last one.</summary>
        public bool Remove(ScriptBatch batch)
        {
            batch.Dispatch = null;
            return --_unanswered == 0;
        }
    }
}
