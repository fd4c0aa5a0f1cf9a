using System.Collections.Concurrent;
using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs the tasks of one process, which acquire random pairs of locks sequentially and record their waits.</summary>
internal sealed class DeadlockWork(RedisClient redis, string keyPrefix, DeadlockRequest request)
{
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(1);

    // A wait that fails this close to its limit is a timeout, because timers are less exact than the stopwatch.
    private static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(50);

    private readonly long _end = SharedStart.Add(request.StartAt, request.Length);
    private readonly ConcurrentQueue<RecordedWait> _waits = new();
    private long _pairs;

    private bool IsRunning => Stopwatch.GetTimestamp() < _end;

    public async Task<WorkerReply> RunAsync(CancellationToken cancellationToken)
    {
        await using var locks = redis.CreateProvider(keyPrefix, configure: options => options.Deadlocks = request.Options);
        await SharedStart.WaitAsync(request.StartAt, cancellationToken);
        await Task.WhenAll(Enumerable.Range(0, request.Tasks).Select(_ => Task.Run(
            async () =>
            {
                while (IsRunning)
                    await AcquirePairAsync(locks, cancellationToken);
            },
            cancellationToken)));
        return new DeadlockReply(_pairs, [.. _waits]);
    }

    // Both AcquireAsync calls must be in this method, because an async flow doesn't hold a lease that another async method acquired.
    private async Task AcquirePairAsync(RedisLockProvider locks, CancellationToken cancellationToken)
    {
        var first = Random.Shared.Next(request.Locks);
        var second = (first + Random.Shared.Next(1, request.Locks)) % request.Locks;
        int? held = null;
        var wanted = first;
        var requestedAt = Stopwatch.GetTimestamp();
        ILockLease? firstLease = null;
        try
        {
            firstLease = await locks.Mutex($"deadlock:{first}").AcquireAsync(request.Wait, cancellationToken);
            await Task.Delay(Work, cancellationToken);
            if (!IsRunning)
                return;

            held = first;
            wanted = second;
            requestedAt = Stopwatch.GetTimestamp();
            await using var secondLease = await locks.Mutex($"deadlock:{second}").AcquireAsync(request.Wait, cancellationToken);
            Record(WaitOutcome.Acquired);
            await Task.Delay(Work, cancellationToken);
            if (IsRunning)
                Interlocked.Increment(ref _pairs);
        }
        catch (LockConflictException)
        {
            // Classify by elapsed time instead of exception type, so that the records don't depend on the deadlock detection.
            var failedEarly = Stopwatch.GetElapsedTime(requestedAt) < request.Wait - TimerError;
            Record(failedEarly ? WaitOutcome.Interrupted : WaitOutcome.TimedOut);
        }
        finally
        {
            // Release after recording, so that the first lock is held throughout the recorded wait.
            if (firstLease is not null)
                await firstLease.DisposeAsync();
        }

        void Record(WaitOutcome outcome) => _waits.Enqueue(new RecordedWait(held, wanted, requestedAt, Stopwatch.GetTimestamp(), outcome));
    }
}
