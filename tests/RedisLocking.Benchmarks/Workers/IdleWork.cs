using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs waiters for locks that another process holds, and a concurrent caller that acquires free locks.</summary>
internal sealed class IdleWork(ILockProvider locks)
{
    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(30);

    private readonly Func<TurnClock, Task<long>> _acquireFreeLocks =
        new RedisLockingParticipant(locks).CreateWorker([.. Enumerable.Range(0, 1024).Select(index => $"free:{index}")], areFree: true);

    private string[] _names = [];
    private Task<IAsyncDisposable>[] _waiters = [];
    private long _heapBefore;

    /// <summary>Returns the lock name for the holder or waiter with the specified index.</summary>
    public static string GetName(Awaited awaited, int index) => awaited == Awaited.DistinctLocks ? $"idle:{index}" : "idle";

    /// <summary>Acquires a lock or leadership. Holders and waiters both use this method.</summary>
    public static async Task<IAsyncDisposable> AcquireAsync(ILockProvider locks, Awaited awaited, string name, CancellationToken stop) => awaited switch
    {
        Awaited.DistinctLocks => await locks.Mutex(name).AcquireAsync(Wait, stop),
        Awaited.OneSemaphore => await locks.Semaphore(name, ParticipantSet.Permits).AcquireAsync(Wait, stop),
        Awaited.Election => await locks.Election(name).CampaignAsync("candidate", stop),
        _ => throw new InvalidDataException($"{awaited} is not a supported lock kind."),
    };

    public async Task<WorkerReply> StartAsync(StartWaitersRequest request, CancellationToken cancellationToken)
    {
        // Warm up first, so that one-time allocations aren't attributed to the waiters.
        await MeasureFreeLocksAsync(TimeSpan.FromMilliseconds(10), cancellationToken);
        _names = [.. Enumerable.Range(0, request.Waiters).Select(index => GetName(request.Awaited, index))];
        _heapBefore = GC.GetTotalMemory(forceFullCollection: true);
        _waiters = Array.ConvertAll(_names, name => AcquireAsync(locks, request.Awaited, name, cancellationToken));
        return new DoneReply();
    }

    public WorkerReply MeasureHeapGrowth() => new NumberReply(GC.GetTotalMemory(forceFullCollection: true) - _heapBefore);

    public async Task<WorkerReply> MeasureFreeLocksAsync(TimeSpan length, CancellationToken cancellationToken)
    {
        var result = await Load.RunAsync(workers: 1, length, (_, clock) => _acquireFreeLocks(clock), cancellationToken);
        return new NumberReply(result.PerSecond);
    }

    public async Task<WorkerReply> ServeAsync(CancellationToken cancellationToken)
    {
        Task[] served = [.. _waiters.Select(async waiter => await (await waiter).DisposeAsync())];
        // A waiter that fails or times out is left out of the count.
        await Task.WhenAll(served).WaitAsync(Worker.MaxWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (served.FirstOrDefault(task => task.IsFaulted) is { Exception.InnerException: { } failure })
            await Console.Error.WriteLineAsync($"  A waiter failed: {failure.Message}");
        return new NumberReply(served.Count(task => task.IsCompletedSuccessfully));
    }
}
