using System.Diagnostics.CodeAnalysis;
using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Sends the calls to one script and delivers their replies. Calls that arrive while others are in flight are batched, because the overhead of a script
/// call, in Redis and in the client, exceeds the work for one lock. <see cref="BatchScheduler"/> decides when they're sent. The batches that it sends
/// together form a dispatch.
/// </summary>
/// <remarks>
/// Each call fails at its deadline, whether or not it was sent. All calls have the same timeout, so their deadlines are in arrival order and one
/// timer is enough. A batch that times out is abandoned, which makes room for the next one. A late reply to such a batch can safely be ignored,
/// because the code that created each lease ID is responsible for removing it from Redis. A reply is <em>received</em> as soon as the client has read
/// it, which makes room for the next batch. It's then <em>delivered</em> to its calls, which can wait for a thread beyond the deadline.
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
    private readonly Action<BatchedCall> _sendSeparately;
    private WheelLinks _links;

    public BatchingQueue(BatchedScript script, ScriptRunner runner, TimingWheel wheel, LockMetrics metrics, TimeSpan timeout)
    {
        _script = script;
        _runner = runner;
        _scheduler = script.RunsInBackground
            ? new BatchScheduler(runner.Connection.Cluster, runner.Clock, BatchScheduler.MaxInFlightInBackground)
            : runner.Scheduler;
        _pending = new PendingCalls(this, script, runner.Connection.Cluster, wheel);
        _sender = new BatchSender(script, runner);
        _metrics = metrics;
        _timeout = timeout;
        _sendSeparately = call => Send(call, skipsBatching: true);
    }

    ref WheelLinks IScheduled.Links => ref _links;

    public bool HasOutage => _runner.Availability.HasOutage;

    public void Send(BatchedCall call)
    {
        if (_script.SkipsQueueDuringOutage && _sender.MustWaitForAdmission)
        {
            call.Deadline = _runner.Clock.Now + _timeout;
            _ = SendAloneAsync(call);
            return;
        }

        Send(call, skipsBatching: false);
    }

    /// <summary>Sends a call within the deadline that it already has. It bypasses the queue, whose deadlines must be in arrival order.</summary>
    public async Task SendAloneAsync(BatchedCall call)
    {
        var batch = new ScriptBatch(this, _pending, _script);
        batch.Add(call);
        CallResult<byte[]?> result;
        try
        {
            result = ReadReplies(await _sender.SendAsync(batch, hasTimer: false).ConfigureAwait(false));
        }
        catch (Exception error)
        {
            result = new(HandleError(batch, error));
        }

        DeliverReplies(batch, result);
    }

    public TimeSpan SentAt(BatchedCall call) => call.Deadline - _timeout;

    /// <summary>Determines whether a call for the lease has left the queue, but might not have reached the client yet.</summary>
    public bool IsAboutToSend(string leaseId) => _scheduler.IsAboutToSend(_pending, leaseId);

    public void OnDue()
    {
        List<BatchedCall>? late = null;
        List<ScriptBatch>? abandoned = null;
        var next = _scheduler.TakeOverdue(_pending, ref late, ref abandoned);

        if (abandoned is not null)
        {
            _runner.Connection.OnNoReply();
            foreach (var batch in abandoned)
            {
                var failure = _runner.CreateTimeoutFailure(mayHaveRun: true);
                if (batch.IsSent && !batch.IsReceived)
                    _runner.OnNoReply(batch.FirstLock, failure, hasMissedDeadline: true);
                batch.Fail(failure);
            }
        }

        FailLateCalls(late);
        SendDispatch(next);
    }

    /// <summary>
    /// Called when the reply to a batch has arrived. This is a callback because an async method's state machine would account for most of the
    /// allocations of a call for a single lock.
    /// </summary>
    public void OnCompleted(ScriptBatch batch)
    {
        using var critical = TimeCritical.EnterIf(_script.RunsInBackground);
        var next = Complete(batch);
        CompleteOrAwait(next);
    }

    /// <summary>Sends the queued calls when a flush that the scheduler requested is run.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        using var critical = TimeCritical.EnterIf(_script.RunsInBackground);
        List<BatchedCall>? late = null;
        var next = _scheduler.Flush(ref late);
        FailLateCalls(late);
        SendDispatch(next);
    }

    private void Send(BatchedCall call, bool skipsBatching)
    {
        // Even on a caller's thread, this is time-critical: a caller that renews a detached lease might send the renewals of other leases too.
        using var critical = TimeCritical.EnterIf(_script.RunsInBackground);
        List<BatchedCall>? late = null;
        var next = _scheduler.Add(_pending, call, _timeout, skipsBatching, ref late, out var needsFlush);
        if (needsFlush)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        FailLateCalls(late);
        SendDispatch(next);
    }

    private static void SendDispatch(ScriptBatch? first)
    {
        StartAll(first);
        CompleteOrAwait(first);
    }

    /// <summary>Sends all batches of a dispatch without waiting in between.</summary>
    private static void StartAll(ScriptBatch? first)
    {
        for (var batch = first; batch is not null; batch = batch.Next)
            batch.Queue.Start(batch);
    }

    /// <summary>
    /// Completes the batches whose replies have already arrived, and registers a callback for the others. Completing a batch can send more batches,
    /// which might complete synchronously too, so this method loops instead of recursing.
    /// </summary>
    private static void CompleteOrAwait(ScriptBatch? first)
    {
        for (var batch = first; batch is not null;)
        {
            // Read the link first, because another thread can reuse the batch as soon as it completes.
            var next = batch.Next;
            if (batch.ReplyAwaiter.IsCompleted)
            {
                var newlySent = batch.Queue.Complete(batch);
                next = ScriptBatch.Concat(next, newlySent);
            }
            else if (batch.Queue._script.RunsInBackground)
            {
                // If the reply has arrived since the check, the awaiter would otherwise queue the callback to the thread pool, which might be blocked.
                InlineContext.ContinueInline(batch.ReplyAwaiter, batch.OnCompleted);
            }
            else
            {
                batch.ReplyAwaiter.UnsafeOnCompleted(batch.OnCompleted);
            }

            batch = next;
        }
    }

    [SuppressMessage("Reliability", "CA2012", Justification = "The awaiter is stored, and its result is read once, in Complete.")]
    private void Start(ScriptBatch batch)
    {
        var isMeasured = batch.OnlyCall is not { } onlyCall || onlyCall.Keys.IsMeasured;
        if (isMeasured)
            _metrics.RecordBatchSize(_script.Script.Operation, batch.Count);
        batch.ReplyAwaiter = _sender.SendAsync(batch, hasTimer: true).ConfigureAwait(continueOnCapturedContext: _script.RunsInBackground).GetAwaiter();
        batch.IsAcceptedByClient = batch.IsSent;
    }

    /// <summary>Delivers the replies to the calls. Returns the batches that were sent because this one completed.</summary>
    private ScriptBatch? Complete(ScriptBatch batch)
    {
        CallResult<byte[]?> result;
        try
        {
            result = ReadReplies(batch.ReplyAwaiter.GetResult());
        }
        catch (Exception error)
        {
            result = new(HandleError(batch, error));
        }

        List<BatchedCall>? late = null;
        if (!_scheduler.TryComplete(batch, out var next, ref late))
            return null;

        // Send the next batches before delivering the replies, so that Redis can work in the meantime.
        FailLateCalls(late);
        StartAll(next);

        // Delivery logs, and starts the hold time of a lease, so it must wait until a thread is free to run the caller.
        var isOnReader = TimeCritical.IsActive && _sender.IsReceivedOnReader(batch);
        if (isOnReader && !_script.RunsInBackground)
        {
            batch.StoreResult(result);
            _runner.Deliveries.Add(batch, _script.Script.IsRelease);
        }
        else
        {
            DeliverReplies(batch, result);
        }

        return next;
    }

    private static CallResult<byte[]?> ReadReplies(CallResult<RedisResult> result) =>
        result.Failure is { } failure ? new(failure) : new((byte[]?)result.GetReply());

    private StoreFailure HandleError(ScriptBatch batch, Exception error)
    {
        var failure = ServerErrors.ToFailure(error, _script.Script);
        if (failure.MayHaveRun)
        {
            _runner.Connection.OnNoReply();
            _runner.OnNoReply(batch.FirstLock, failure, hasMissedDeadline: false);
        }

        return failure;
    }

    public void DeliverReplies(ScriptBatch batch, CallResult<byte[]?> result)
    {
        if (!_scheduler.TryBeginDelivery(batch))
            return;

        var failure = result.Failure;
        if (failure is null && !batch.IsValidReply(result.GetReply()))
            failure = new StoreFailure($"Redis returned an unexpected reply to {_script.Script.Name}", mayHaveRun: true, innerException: null);
        if (failure is null)
            batch.DeliverReplies(result.GetReply(), _sendSeparately);
        else
            batch.Fail(failure);

        batch.Clear();
        _scheduler.Recycle(batch);
    }

    private void FailLateCalls(List<BatchedCall>? late)
    {
        if (late is null)
            return;
        foreach (var call in late)
            call.OnFailure(_runner.CreateTimeoutFailure(mayHaveRun: false));
    }
}
