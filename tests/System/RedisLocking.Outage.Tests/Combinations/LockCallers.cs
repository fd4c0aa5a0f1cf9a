using System.Collections.Concurrent;
using System.Diagnostics;

namespace RedisLocking.Outage.Tests.Combinations;

/// <summary>Represents callers that each hold one lock before a fault. During the fault, each releases that lock, and waits for another that is free.</summary>
internal sealed class LockCallers(ILockProvider locks, int callerCount)
{
    /// <summary>The TTL of the locks. It exceeds the duration of a trial, so that an expiration can't be mistaken for a release.</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromMinutes(10);

    private const int MaxConcurrentInitialCalls = 250;

    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);

    private readonly List<ILockLease> _initialLeases = [];
    private readonly ConcurrentQueue<string> _failures = new();

    public async Task AcquireInitialLocksAsync()
    {
        foreach (var callers in Enumerable.Range(0, callerCount).Chunk(MaxConcurrentInitialCalls))
            _initialLeases.AddRange(await Task.WhenAll(callers.Select(caller => AcquireAsync($"initial:{caller}"))));
    }

    /// <summary>Starts the callers at a constant rate for the specified time, and waits until all of them have completed.</summary>
    public async Task RunAsync(TimeSpan duration)
    {
        var stopwatch = Stopwatch.StartNew();
        List<Task> calls = [];
        foreach (var (caller, lease) in _initialLeases.Index())
        {
            var delay = (duration * caller / callerCount) - stopwatch.Elapsed;
            if (delay > TimeSpan.Zero)
                await Task.Delay(delay);
            calls.Add(lease.DisposeAsync().AsTask());
            calls.Add(AcquireAndReleaseAsync($"free:{caller}"));
        }

        await Task.WhenAll(calls);
    }

    public void AssertAllSucceeded() => Assert.True(_failures.IsEmpty, $"{_failures.Count} waiters failed. The first failure: {_failures.FirstOrDefault()}");

    private async Task<ILockLease> AcquireAsync(string name) => await locks.Mutex(name, new LeaseOptions { Ttl = Ttl }).AcquireAsync(Wait);

    private async Task AcquireAndReleaseAsync(string name)
    {
        try
        {
            await using var lease = await AcquireAsync(name);
        }
        catch (Exception failure) when (failure is LockUnavailableException or LockConflictException)
        {
            _failures.Enqueue(failure.Message);
        }
    }
}
