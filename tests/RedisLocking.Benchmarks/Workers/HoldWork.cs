using System.Collections.Concurrent;
using System.Diagnostics;
using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Holds many leases in an otherwise idle process, and measures their cost.</summary>
internal sealed class HoldWork(RedisClient redis, ILockProvider locks, RawLock raw, string keyPrefix, CountingTime time)
{
    private const int MaxConcurrency = 256;

    public async Task<WorkerReply> RunAsync(HoldRequest request, CancellationToken cancellationToken)
    {
        var names = Enumerable.Range(0, request.Count).Select(i => $"held:{i}").ToArray();
        await using var session = request.Holding == Holding.Session ? await locks.OpenSessionAsync(LeaseOptions.DefaultTtl, cancellationToken) : null;
        Func<string, ValueTask<IAsyncDisposable>> acquire = request.Holding switch
        {
            Holding.TimerPerLease => async name => await TimerPerLease.AcquireAsync(raw, $"{keyPrefix}:timer:{name}", time),
            Holding.Session => async name => await session!.Mutex(name).AcquireAsync(TimeSpan.Zero, cancellationToken),
            _ => async name => await locks.Mutex(name).AcquireAsync(TimeSpan.Zero, cancellationToken),
        };
        await WarmUpAsync(acquire, cancellationToken);

        var leases = new IAsyncDisposable[request.Count];
        var bytesBefore = GC.GetTotalMemory(forceFullCollection: true);
        await ForEachAsync(request.Count, async i => leases[i] = await acquire(names[i]), cancellationToken);
        var bytes = GC.GetTotalMemory(forceFullCollection: true) - bytesBefore;

        time.ResetPeak();
        var timersBefore = time.Created;
        var commandsBefore = await ServerCommands.ReadAsync(redis);
        var shares = new List<double>();
        for (var window = 0; window < request.Windows; window++)
            shares.Add(await ReadCpuShareAsync(request.Window, cancellationToken));
        var commands = (await ServerCommands.ReadAsync(redis)).Since(commandsBefore);
        var peakTimers = time.PeakActive;
        var timersCreated = time.Created - timersBefore;

        var lostCount = await ReleaseAllAndCountLostAsync(leases, cancellationToken);
        return new HoldReply(shares, (double)bytes / request.Count, peakTimers, timersCreated, commands.Scripts, commands.All, lostCount);
    }

    private static async Task<int> ReleaseAllAndCountLostAsync(IAsyncDisposable[] leases, CancellationToken cancellationToken)
    {
        var lost = new ConcurrentBag<int>();
        await ForEachAsync(
            leases.Length,
            async i =>
            {
                var wasStillHeld = await ReleaseAsync(leases[i]);
                if (!wasStillHeld)
                    lost.Add(i);
            },
            cancellationToken);
        return lost.Count;
    }

    // Warm up first, so that one-time allocations and the loading of the renewal script aren't attributed to the leases.
    private async Task WarmUpAsync(Func<string, ValueTask<IAsyncDisposable>> acquire, CancellationToken cancellationToken)
    {
        await ReleaseAsync(await acquire("first"));
        var shortTtl = TimeSpan.FromMilliseconds(300);
        await using var renewed = await locks.Mutex("renewed", new LeaseOptions { Ttl = shortTtl }).AcquireAsync(TimeSpan.Zero, cancellationToken);
        await Task.Delay(shortTtl, cancellationToken);
    }

    // Returns false if the lease was lost before the release.
    private static async ValueTask<bool> ReleaseAsync(IAsyncDisposable held)
    {
        if (held is ILockLease lease)
            return await lease.ReleaseAsync();

        await held.DisposeAsync();
        return held is TimerPerLease { IsLost: false };
    }

    private static async Task<double> ReadCpuShareAsync(TimeSpan window, CancellationToken cancellationToken)
    {
        var cpuTimeBefore = Environment.CpuUsage.TotalTime;
        var startedAt = Stopwatch.GetTimestamp();
        await Task.Delay(window, cancellationToken);
        return (Environment.CpuUsage.TotalTime - cpuTimeBefore) / Stopwatch.GetElapsedTime(startedAt);
    }

    private static Task ForEachAsync(int count, Func<int, ValueTask> action, CancellationToken cancellationToken) =>
        Parallel.ForEachAsync(
            Enumerable.Range(0, count),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken },
            (i, _) => action(i));
}
