using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Waiters for locks that another process holds for a long time, and a caller that takes free locks beside them.</summary>
internal sealed class IdleWork(ILockProvider locks)
{
    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(30);

    private readonly Func<TurnClock, Task<long>> _takeFreeLocks =
        new RedisLockingParticipant(locks).Prepare([.. Enumerable.Range(0, 1024).Select(index => $"free:{index}")], areFree: true);

    private string[] _names = [];
    private Task<IAsyncDisposable>[] _waiters = [];
    private long _heapBefore;

    /// <summary>The name that the holder or waiter with this number uses.</summary>
    public static string NameOf(Awaited awaited, int index) => awaited == Awaited.DistinctLocks ? $"idle:{index}" : "idle";

    /// <summary>Holders and waiters make the same call.</summary>
    public static async Task<IAsyncDisposable> AcquireAsync(ILockProvider locks, Awaited awaited, string name, CancellationToken stop) => awaited switch
    {
        Awaited.DistinctLocks => await locks.Mutex(name).AcquireAsync(Wait, stop),
        Awaited.OneSemaphore => await locks.Semaphore(name, ParticipantSet.Permits).AcquireAsync(Wait, stop),
        Awaited.Election => await locks.Election(name).CampaignAsync("candidate", stop),
        _ => throw new InvalidDataException($"{awaited} is nothing that a worker waits for."),
    };

    public async Task<WorkerReply> BeginAsync(BeginWaitingRequest request, CancellationToken ended)
    {
        // What the first call of a process makes for all later ones is not the weight of a waiter.
        await TakeFreeLocksAsync(TimeSpan.FromMilliseconds(10), ended);
        _names = [.. Enumerable.Range(0, request.Waiters).Select(index => NameOf(request.Awaited, index))];
        _heapBefore = GC.GetTotalMemory(forceFullCollection: true);
        _waiters = Array.ConvertAll(_names, name => AcquireAsync(locks, request.Awaited, name, ended));
        return new DoneReply();
    }

    public WorkerReply Weigh() => new NumberReply(GC.GetTotalMemory(forceFullCollection: true) - _heapBefore);

    public async Task<WorkerReply> TakeFreeLocksAsync(TimeSpan length, CancellationToken ended) =>
        new NumberReply((await Load.RunAsync(workers: 1, length, (_, clock) => _takeFreeLocks(clock), ended)).PerSecond);

    public async Task<WorkerReply> ServeAsync(CancellationToken ended)
    {
        Task[] served = [.. _waiters.Select(async waiter => await (await waiter).DisposeAsync())];
        // A waiter that fails or is late is missing from the count.
        await Task.WhenAll(served).WaitAsync(Worker.LongestWait, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (served.FirstOrDefault(one => one.IsFaulted) is { Exception.InnerException: { } failure })
            await Console.Error.WriteLineAsync($"  A waiter failed: {failure.Message}");
        return new NumberReply(served.Count(one => one.IsCompletedSuccessfully));
    }
}
