using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;

namespace RedisLocking.Scripting;

/// <summary>
/// Sends the calls of one script, and returns their answers. Calls that arrive while others are unanswered share a script call,
/// because a script call costs Redis and the client more than the work for one lock. <see cref="BatchScheduler"/> decides when
/// they are sent.
/// </summary>
/// <remarks>
/// Each call fails at its deadline, whether it was sent or not. All calls have the same timeout, so they reach their deadlines
/// in the order of their arrival, and one timer is enough. An abandoned batch makes room for the next one. If its answer still
/// arrives, it is dropped, because the owner of a lease id sweeps it.
/// </remarks>
internal sealed class BatchingQueue : ICallQueue, IScheduled, IThreadPoolWorkItem
{
    private readonly BatchedScript _script;
    private readonly ScriptRunner _runner;
    private readonly BatchScheduler _scheduler;
    private readonly PendingCalls _pending;
    private readonly BatchSender _sender;
    private readonly LockMetrics _metrics;
    private readonly TimeSpan _timeout;
    private readonly Action<BatchedCall> _sendAlone;
    private WheelLinks _links;

    public BatchingQueue(BatchedScript script, ScriptRunner runner, TimingWheel wheel, LockMetrics metrics, TimeSpan timeout)
    {
        _script = script;
        _runner = runner;
        _scheduler = script.InBackground ? new BatchScheduler(runner.Connection.Cluster, runner.Clock, BatchScheduler.MaxInFlightInBackground) : runner.Scheduler;
        _pending = new PendingCalls(this, script, runner.Connection.Cluster, wheel);
        _sender = new BatchSender(script, runner);
        _metrics = metrics;
        _timeout = timeout;
        _sendAlone = call => Send(call, alone: true);
    }

    ref WheelLinks IScheduled.Links => ref _links;

    public void Send(BatchedCall call) => Send(call, alone: false);

    public TimeSpan SentAt(BatchedCall call) => call.Deadline - _timeout;

    public void OnDue()
    {
        List<BatchedCall>? late = null;
        List<ScriptBatch>? abandoned = null;
        var next = _scheduler.TakeOverdue(_pending, ref late, ref abandoned);

        if (abandoned is not null)
        {
            _runner.Connection.OnUnanswered();
            foreach (var batch in abandoned)
                batch.Fail(_runner.NotInTime(mayHaveRun: true));
        }

        FailLate(late);
        Run(next);
    }

    /// <summary>Called when a batch was answered. An async method would need a frame, which would be most of what a call for a single lock allocates here.</summary>
    public void OnAnswered(ScriptBatch batch)
    {
        using var critical = TimeCritical.EnterIf(_script.InBackground);
        Follow(Complete(batch));
    }

    void IThreadPoolWorkItem.Execute()
    {
        using var critical = TimeCritical.EnterIf(_script.InBackground);
        List<BatchedCall>? late = null;
        var next = _scheduler.Flush(ref late);
        FailLate(late);
        Run(next);
    }

    private void Send(BatchedCall call, bool alone)
    {
        // A caller that renews a detached lease may send the renewals of others with it.
        using var critical = TimeCritical.EnterIf(_script.InBackground);
        List<BatchedCall>? late = null;
        var next = _scheduler.Add(_pending, call, _timeout, alone, ref late, out var needsFlush);
        if (needsFlush)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        FailLate(late);
        Run(next);
    }

    private static void Run(ScriptBatch? first)
    {
        StartAll(first);
        Follow(first);
    }

    /// <summary>Sends the batches of a dispatch directly after each other.</summary>
    private static void StartAll(ScriptBatch? first)
    {
        for (var batch = first; batch is not null; batch = batch.Next)
            batch.Queue.Start(batch);
    }

    /// <summary>Completes the batches that are already answered, and those that are sent in their place. A loop, because each may be answered at once.</summary>
    private static void Follow(ScriptBatch? first)
    {
        for (var batch = first; batch is not null;)
        {
            // Another thread may use the batch again as soon as it is answered.
            var next = batch.Next;
            if (batch.Answer.IsCompleted)
                next = ScriptBatch.Join(next, batch.Queue.Complete(batch));
            else
                batch.Answer.UnsafeOnCompleted(batch.OnAnswered);
            batch = next;
        }
    }

    [SuppressMessage("Reliability", "CA2012", Justification = "The awaiter is kept; its result is taken once, in Complete.")]
    private void Start(ScriptBatch batch)
    {
        if (batch.OnlyCall?.Keys.IsMeasured != false)
            _metrics.Shared(_script.Script.Operation, batch.Count);
        batch.Answer = _sender.SendAsync(batch).ConfigureAwait(false).GetAwaiter();
    }

    /// <summary>Passes the answers to the calls. Returns the batches that were sent in place of this one.</summary>
    private ScriptBatch? Complete(ScriptBatch batch)
    {
        byte[]? replies = null;
        StoreFailure? failure = null;
        try
        {
            replies = (byte[]?)batch.Answer.GetResult();
        }
        catch (Exception error)
        {
            failure = ServerErrors.ToFailure(error, _script.Script);
            if (failure.MayHaveRun)
                _runner.Connection.OnUnanswered();
        }

        List<BatchedCall>? late = null;
        if (!_scheduler.TryEnd(batch, out var next, ref late))
            return null;

        // Sent before the answers are passed on, so that Redis works in the meantime.
        FailLate(late);
        StartAll(next);
        Finish(batch, replies, failure);
        return next;
    }

    private void Finish(ScriptBatch batch, byte[]? replies, StoreFailure? failure)
    {
        if (failure is null && !batch.IsAnswer(replies))
            failure = new StoreFailure($"Redis returned an unexpected answer to {_script.Script.Name}", mayHaveRun: true, innerException: null);
        if (failure is null)
            batch.Reply(replies, _sendAlone);
        else
            batch.Fail(failure);

        batch.Clear();
        _scheduler.Recycle(batch);
    }

    private void FailLate(List<BatchedCall>? late)
    {
        if (late is null)
            return;
        foreach (var call in late)
            call.OnFailure(_runner.NotInTime(mayHaveRun: false));
    }
}
