using RedisLocking.Connections;
using RedisLocking.Timing;

namespace RedisLocking.Scripting;

/// <summary>The calls of one script that wait to be sent, and its unanswered batches. Guarded by the gate of <see cref="BatchScheduler"/>.</summary>
internal sealed class PendingCalls(BatchingQueue queue, BatchedScript script, ClusterDetection cluster, TimingWheel wheel)
{
    private const int MostPooled = 8;

    // A call that waits for a connection fails by itself at its deadline, and knows the reason. The timer ends calls that hang.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(20);

    // The thread pool ends a call without a connection, and may be slower than the timer.
    private static readonly TimeSpan UnsentGrace = TimeSpan.FromSeconds(1);

    private readonly WaitingCalls _waiting = new();
    private readonly List<ScriptBatch> _unanswered = [];
    private readonly Stack<ScriptBatch> _pool = new();
    private bool _hasTimer;

    public int WaitingCount => _waiting.Count;

    /// <inheritdoc cref="BatchedScript.CallsInDispatch"/>
    public int CallsInDispatch => script.CallsInDispatch;

    public bool InBackground => script.InBackground;

    /// <summary>Releases are sent before the other calls of their dispatch, because an acquire of the same lock may follow one at once.</summary>
    public bool GoesFirst { get; } = script.Script.IsRelease;

    public void Add(BatchedCall call, bool alone) => _waiting.Add(call, alone);

    /// <summary>Creates the next batch. Returns null if no call waits that is still wanted.</summary>
    public ScriptBatch? TakeNext(TimeSpan now, ref List<BatchedCall>? late)
    {
        _waiting.TakeLate(now, ref late);
        if (!_waiting.TryTake(out var first, out var goesAlone))
            return null;

        var batch = _pool.TryPop(out var pooled) ? pooled : new ScriptBatch(queue, this, script);
        batch.Add(first);
        if (!goesAlone && cluster.IsKnownToBeNoCluster)
            _waiting.FillUp(batch);
        _unanswered.Add(batch);
        return batch;
    }

    /// <summary>Removes the waiting calls whose time is over, and marks the unanswered batches whose time is over as abandoned.</summary>
    public void TakeOverdue(TimeSpan now, ref List<BatchedCall>? late, ref List<ScriptBatch>? abandoned)
    {
        foreach (var batch in _unanswered)
        {
            if (AbandonedAt(batch) > now)
                continue;
            batch.IsAbandoned = true;
            (abandoned ??= []).Add(batch);
        }

        _waiting.TakeLate(now, ref late);
    }

    /// <summary>Removes an answered or abandoned batch.</summary>
    public void Remove(ScriptBatch batch) => _unanswered.Remove(batch);

    /// <summary>Keeps a batch for later calls.</summary>
    public void Recycle(ScriptBatch batch)
    {
        if (_pool.Count < MostPooled)
            _pool.Push(batch);
    }

    /// <summary>Starts the timer for the oldest call, unless it is running.</summary>
    public void StartTimer(TimeSpan now)
    {
        if (_hasTimer)
            return;
        var next = _waiting.OldestDeadline + Grace;
        foreach (var batch in _unanswered)
        {
            // It may still be sent until its deadline.
            var end = batch.Deadline + Grace > now ? batch.Deadline + Grace : AbandonedAt(batch);
            next = next is null || end < next ? end : next;
        }

        if (next is { } due)
            _hasTimer = wheel.Schedule(queue, due);
    }

    /// <summary>Starts the timer again, after it has fired.</summary>
    public void RestartTimer(TimeSpan now)
    {
        _hasTimer = false;
        StartTimer(now);
    }

    private static TimeSpan AbandonedAt(ScriptBatch batch) => batch.Deadline + (batch.IsSent ? Grace : UnsentGrace);
}
