using System.Collections.Concurrent;
using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs the callers of one process. Each requests the lock once at its scheduled time, regardless of how many are waiting.</summary>
internal sealed class ArrivalsWork(IWaitingParticipant participant, ArrivalsRequest request)
{
    private readonly ConcurrentQueue<RecordedHold> _holds = [];

    public async Task<WorkerReply> RunAsync(CancellationToken cancellationToken)
    {
        using var arrivalTimer = CreateTimer();
        using var holdTimer = CreateTimer();
        var callers = new List<Task<long>>();
        foreach (var arrival in request.Arrivals)
        {
            await WaitUntilAsync(arrivalTimer, arrival.At).WaitAsync(cancellationToken);
            callers.Add(RunCallerAsync(arrival, holdTimer, cancellationToken));
        }

        var waits = await Task.WhenAll(callers);
        return new ArrivalsReply(waits, [.. _holds]);
    }

    private static DelayLine<TaskCompletionSource> CreateTimer() => new(TimeSpan.Zero, due => due.SetResult());

    private static Task WaitUntilAsync(DelayLine<TaskCompletionSource> timer, long timestamp)
    {
        var due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        timer.Add(due, timestamp);
        return due.Task;
    }

    /// <summary>Returns the ticks from the scheduled arrival until the caller acquired the lock or timed out.</summary>
    private async Task<long> RunCallerAsync(Arrival arrival, DelayLine<TaskCompletionSource> holdTimer, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(request.Timeout);
        try
        {
            await using var lease = await participant.AcquireAsync(request.Name, timeout.Token);
            var acquiredAt = Stopwatch.GetTimestamp();
            await WaitUntilAsync(holdTimer, SharedStart.Add(acquiredAt, arrival.HoldTime));
            _holds.Enqueue(new RecordedHold(LockKind.Mutex, acquiredAt, Stopwatch.GetTimestamp()));
            return acquiredAt - arrival.At;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return Stopwatch.GetTimestamp() - arrival.At;
        }
    }
}
