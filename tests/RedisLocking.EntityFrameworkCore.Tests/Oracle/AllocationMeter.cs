using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Measures the allocations of one async flow on all of its threads, so that concurrent tests don't affect the result.</summary>
internal sealed class AllocationMeter
{
    // The runtime calls the handler whenever a thread enters or leaves the flow.
    private static readonly AsyncLocal<AllocationMeter?> Current = new(OnFlowChanged);

    [ThreadStatic]
    private static long _threadBytesAtLastChange;

    private long _bytes;
    private int _threadsInFlow;

    /// <summary>Runs the work, and returns the number of bytes that it has allocated.</summary>
    public static async Task<long> MeasureAsync(Func<Task> work)
    {
        var meter = new AllocationMeter();
        Current.Value = meter;
        await work();
        Current.Value = null;

        // A thread reports its allocations when it leaves the flow, which can be after another thread has completed the work.
        await Eventually.BecomesTrueAsync(() => Volatile.Read(ref meter._threadsInFlow) == 0, "all threads have left the flow");
        return Interlocked.Read(ref meter._bytes);
    }

    private static void OnFlowChanged(AsyncLocalValueChangedArgs<AllocationMeter?> change)
    {
        var threadBytes = GC.GetAllocatedBytesForCurrentThread();
        if (change.PreviousValue is { } previous)
        {
            Interlocked.Add(ref previous._bytes, threadBytes - _threadBytesAtLastChange);
            Interlocked.Decrement(ref previous._threadsInFlow);
        }

        if (change.CurrentValue is { } current)
            Interlocked.Increment(ref current._threadsInFlow);
        _threadBytesAtLastChange = threadBytes;
    }
}
