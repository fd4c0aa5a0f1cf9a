using RedisLocking.Connections;
using RedisLocking.Timing;

namespace RedisLocking.Scripting;

/// <summary>
/// Tracks the calls to one script that are waiting to be sent, and its batches whose replies haven't been delivered. The lock of the
/// <see cref="BatchScheduler"/> guards all mutable state. A dispatch is a group of batches that are sent together.
/// </summary>
internal sealed class PendingCalls(BatchingQueue queue, BatchedScript script, ClusterDetection cluster, TimingWheel wheel)
{
    private const int MaxPooledBatches = 8;

    // How long after a deadline the timer fires. A call that is waiting for a connection fails at its deadline with a more specific error. The timer
    // is only a fallback for calls that hang, so it must fire later.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(20);

    // The grace period for a batch that hasn't been sent, for example because there's no connection. It's longer because the more specific error is
    // reported on the thread pool, which can be slower than the timer.
    private static readonly TimeSpan UnsentGracePeriod = TimeSpan.FromSeconds(1);

    private readonly WaitingCalls _waiting = new(script.DiscardsUnneededCalls);
    private readonly List<ScriptBatch> _inFlight = [];
    private readonly Stack<ScriptBatch> _pool = new();
    private bool _hasTimer;

    public int WaitingCount => _waiting.Count;

    /// <inheritdoc cref="BatchedScript.MaxCallsPerDispatch"/>
    public int MaxCallsPerDispatch => script.MaxCallsPerDispatch;

    public bool RunsInBackground => script.RunsInBackground;

    /// <summary>
    /// Gets a value indicating whether these calls are sent first in a dispatch. That's true for releases, because an acquire call for the same lock
    /// might follow immediately.
    /// </summary>
    public bool IsSentFirst { get; } = script.Script.IsRelease;

    public void Add(BatchedCall call, bool skipsBatching) => _waiting.Add(call, skipsBatching);

    /// <summary>Creates the next batch. Returns null if no queued call still needs to be sent.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="late">Receives the calls that are too close to their deadline to be sent.</param>
    public ScriptBatch? TakeNext(TimeSpan now, ref List<BatchedCall>? late)
    {
        _waiting.TakeLate(now, ref late);
        if (!_waiting.TryTake(out var first, out var skipsBatching))
            return null;

        var batch = _pool.TryPop(out var pooled) ? pooled : new ScriptBatch(queue, this, script);
        batch.Add(first);
        if (!skipsBatching && cluster.IsKnownToBeStandalone)
            _waiting.FillBatch(batch);
        _inFlight.Add(batch);
        return batch;
    }

    /// <summary>Removes the queued calls that can no longer be sent, and marks the batches in flight that have timed out as abandoned.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="late">Receives the calls that are too close to their deadline to be sent.</param>
    /// <param name="abandoned">Receives the batches that have timed out.</param>
    public void TakeOverdue(TimeSpan now, ref List<BatchedCall>? late, ref List<ScriptBatch>? abandoned)
    {
        foreach (var batch in _inFlight)
        {
            if (GetAbandonTime(batch) > now || (batch.IsReceived && batch.CanWaitForDelivery()))
                continue;
            batch.IsAbandoned = true;
            abandoned ??= [];
            abandoned.Add(batch);
        }

        _waiting.TakeLate(now, ref late);
    }

    /// <inheritdoc cref="BatchingQueue.IsAboutToSend"/>
    public bool IsAboutToSend(string leaseId)
    {
        foreach (var batch in _inFlight)
        {
            if (!batch.IsAcceptedByClient && batch.Contains(leaseId))
                return true;
        }

        return false;
    }

    /// <summary>Removes a delivered or abandoned batch.</summary>
    public void Remove(ScriptBatch batch) => _inFlight.Remove(batch);

    /// <summary>Returns a batch to the pool.</summary>
    public void Recycle(ScriptBatch batch)
    {
        if (_pool.Count < MaxPooledBatches)
            _pool.Push(batch);
    }

    /// <summary>Starts the timer for the oldest call, unless it's already running.</summary>
    public void StartTimer(TimeSpan now)
    {
        if (_hasTimer)
            return;
        var nextCheck = _waiting.OldestDeadline + GracePeriod;
        foreach (var batch in _inFlight)
        {
            // A batch that hasn't been sent yet might still be sent, so check each batch after the short grace period first. If that time has passed,
            // check it again soon, because calls that are added in the meantime share the timer and can be due before this batch is abandoned.
            var graceEnd = batch.Deadline + GracePeriod;
            var batchCheck = graceEnd > now ? graceEnd : now + GracePeriod;
            if (nextCheck is null || batchCheck < nextCheck)
                nextCheck = batchCheck;
        }

        if (nextCheck is { } due)
            _hasTimer = wheel.Schedule(queue, due);
    }

    /// <summary>Restarts the timer after it has fired.</summary>
    public void RestartTimer(TimeSpan now)
    {
        _hasTimer = false;
        StartTimer(now);
    }

    private static TimeSpan GetAbandonTime(ScriptBatch batch) => batch.Deadline + (batch.IsSent ? GracePeriod : UnsentGracePeriod);
}
