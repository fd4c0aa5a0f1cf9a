using System.Diagnostics.Metrics;
using Medallion.Threading;
using static RedisLocking.TestWorker.Migration.StarvedCase;

namespace RedisLocking.TestWorker.Migration;

/// <summary>Synchronous callers wait for a lock, and the next step for them is taken by a thread that is not one of theirs.</summary>
internal static class MixedCallers
{
    private const int Callers = 4;

    // If a caller is later than this, the case forces less, and still passes.
    private static readonly TimeSpan UntilAllWait = TimeSpan.FromMilliseconds(300);

    public static void Run(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);

        // This comes first, so that Redis does not know the script of the release yet.
        BehindHolder("reader", provider.AcquireReadLockAsync("book"), () => provider.AcquireWriteLock("book"));
        BehindHolder("mutex", provider.AcquireLockAsync("mutex"), () => provider.AcquireLock("mutex"));
        BehindHolder("semaphore", provider.AcquireSemaphoreAsync("one", 1), () => provider.AcquireSemaphore("one", 1));
        BehindHolder("writer", provider.AcquireWriteLockAsync("shelf"), () => provider.AcquireWriteLock("shelf"));
        BehindLastFreeThread(provider.CreateSemaphore("two", 2));
    }

    private static void BehindHolder(string name, ValueTask<IDistributedSynchronizationHandle> holding, Func<IDisposable> acquire)
    {
        var holder = holding.AsTask().Result;
        Case(name, Callers, _ => acquire().Dispose(), meanwhile: () =>
        {
            Thread.Sleep(UntilAllWait);
            _ = holder.DisposeAsync().AsTask();
        });
    }

    // The last free thread of the pool runs the steps of the semaphore while the callers add theirs. A measurement keeps it there.
    private static void BehindLastFreeThread(IDistributedSemaphore semaphore)
    {
        var (passed, freed) = (semaphore.AcquireAsync().AsTask().Result, semaphore.TryAcquire()!);
        var next = semaphore.AcquireAsync().AsTask();
        var (isKept, mayGoOn) = (new TaskCompletionSource(), new TaskCompletionSource());
        using var listener = OnHandOff(() =>
        {
            if (isKept.TrySetResult())
                mayGoOn.Task.Wait();
        });
        _ = Task.Run(() => passed.DisposeAsync().AsTask());
        isKept.Task.Wait();
        freed.Dispose();

        Case("last free thread", Callers, _ => semaphore.Acquire().Dispose(), meanwhile: () =>
        {
            Thread.Sleep(UntilAllWait);
            mayGoOn.SetResult();
        });
        next.Result.Dispose();
    }

    private static MeterListener OnHandOff(Action handle)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listening) =>
            {
                if (instrument.Name == "redislocking.handoffs")
                    listening.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => handle());
        listener.Start();
        return listener;
    }
}
