using System.Diagnostics.Metrics;
using Medallion.Threading;
using static RedisLocking.TestWorker.Migration.StarvedCase;

namespace RedisLocking.TestWorker.Migration;

/// <summary>Runs cases in which synchronous callers wait for a lock, and a different thread performs the next step on their behalf.</summary>
internal static class MixedCallers
{
    private const int CallerCount = 4;

    // The time for all callers to start waiting. If a caller is slower, the case covers less but still passes.
    private static readonly TimeSpan CallerStartDelay = TimeSpan.FromMilliseconds(300);

    public static void Run(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);

        // This case runs first, while Redis hasn't cached the release script yet.
        RunBehindHolder("reader", provider.AcquireReadLockAsync("book"), () => provider.AcquireWriteLock("book"));
        RunBehindHolder("mutex", provider.AcquireLockAsync("mutex"), () => provider.AcquireLock("mutex"));
        RunBehindHolder("semaphore", provider.AcquireSemaphoreAsync("one", 1), () => provider.AcquireSemaphore("one", 1));
        RunBehindHolder("writer", provider.AcquireWriteLockAsync("shelf"), () => provider.AcquireWriteLock("shelf"));
        RunBehindLastFreeThread(provider.CreateSemaphore("two", 2));
    }

    private static void RunBehindHolder(string name, ValueTask<IDistributedSynchronizationHandle> holding, Func<IDisposable> acquire)
    {
        var holder = holding.AsTask().Result;
        RunCase(name, CallerCount, _ => acquire().Dispose(), concurrentAction: () =>
        {
            Thread.Sleep(CallerStartDelay);
            _ = holder.DisposeAsync().AsTask();
        });
    }

    // The last free pool thread processes the semaphore's steps while the callers queue theirs. A metrics callback blocks it there.
    private static void RunBehindLastFreeThread(IDistributedSemaphore semaphore)
    {
        var passedPermit = semaphore.AcquireAsync().AsTask().Result;
        var releasedPermit = semaphore.TryAcquire()!;
        var nextWaiter = semaphore.AcquireAsync().AsTask();
        var threadBlocked = new TaskCompletionSource();
        var resume = new TaskCompletionSource();
        using var listener = ListenForHandoffs(() =>
        {
            if (threadBlocked.TrySetResult())
                resume.Task.Wait();
        });
        _ = Task.Run(() => passedPermit.DisposeAsync().AsTask());
        threadBlocked.Task.Wait();
        releasedPermit.Dispose();

        RunCase("last free thread", CallerCount, _ => semaphore.Acquire().Dispose(), concurrentAction: () =>
        {
            Thread.Sleep(CallerStartDelay);
            resume.SetResult();
        });
        nextWaiter.Result.Dispose();
    }

    private static MeterListener ListenForHandoffs(Action onHandoff)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listening) =>
            {
                if (instrument.Name == "redislocking.handoffs")
                    listening.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => onHandoff());
        listener.Start();
        return listener;
    }
}
