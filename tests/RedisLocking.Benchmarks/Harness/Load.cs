using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Represents the result of one turn.</summary>
/// <param name="Operations">The number of completed operations.</param>
/// <param name="PerSecond">The operations per second.</param>
/// <param name="BytesEach">The bytes that the process allocated per operation.</param>
internal sealed record LoadResult(long Operations, double PerSecond, double BytesEach);

/// <summary>Tracks the remaining time of a turn. Workers check it before each operation.</summary>
internal readonly struct TurnClock(TimeSpan length)
{
    private readonly long _end = Stopwatch.GetTimestamp() + (long)(length.TotalSeconds * Stopwatch.Frequency);

    public bool IsRunning => Stopwatch.GetTimestamp() < _end;
}

/// <summary>Runs workers concurrently for one turn.</summary>
internal static class Load
{
    // Limits the wait after a turn, because the raw commands have no deadline.
    private static readonly TimeSpan CompletionTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Runs the workers and measures their throughput and allocations.</summary>
    /// <param name="workers">The number of concurrent workers.</param>
    /// <param name="length">The time after which workers start no more operations.</param>
    /// <param name="work">
    /// Runs the worker with the given index until the clock stops, and returns its number of operations. The worker
    /// contains the loop, so that the harness allocates nothing per operation.
    /// </param>
    /// <param name="stop">Stops waiting for the workers.</param>
    public static async Task<LoadResult> RunAsync(int workers, TimeSpan length, Func<int, TurnClock, Task<long>> work, CancellationToken stop)
    {
        var bytesBefore = GC.GetTotalAllocatedBytes(precise: true);
        var startedAt = Stopwatch.GetTimestamp();
        var clock = new TurnClock(length);
        var workerTasks = Enumerable.Range(0, workers).Select(worker => Task.Run(() => work(worker, clock), stop));
        var operationsByWorker = await Task.WhenAll(workerTasks).WaitAsync(length + CompletionTimeout, stop);
        var elapsed = Stopwatch.GetElapsedTime(startedAt);
        var bytes = GC.GetTotalAllocatedBytes(precise: true) - bytesBefore;
        var operations = operationsByWorker.Sum();
        return new LoadResult(operations, operations / elapsed.TotalSeconds, (double)bytes / operations);
    }
}
