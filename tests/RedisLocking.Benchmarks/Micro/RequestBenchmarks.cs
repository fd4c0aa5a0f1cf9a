using BenchmarkDotNet.Attributes;

namespace RedisLocking.Benchmarks.Micro;

#pragma warning disable CA1822 // BenchmarkDotNet calls instance methods.

/// <summary>Compares a <c>[Locked]</c> MediatR request with acquiring the same in-memory lock directly.</summary>
public class LockedRequestBenchmarks
{
    [Benchmark]
    public Task<int> Ours() => Requests.WithBehavior.Sender.Send(new Requests.Locked(42));

    [Benchmark(Baseline = true)]
    public async Task<int> Baseline()
    {
        await using var lease = await Requests.Plain.Locks.Mutex(LockName.Format($"order:{42}")).AcquireAsync(TimeSpan.Zero);
        return await Requests.Plain.Sender.Send(new Requests.Unlocked(42));
    }
}

/// <summary>Measures the overhead of the locking behavior for a MediatR request without a lock.</summary>
public class UnlockedRequestBenchmarks
{
    [Benchmark]
    public Task<int> Ours() => Requests.WithBehavior.Sender.Send(new Requests.Unlocked(42));

    [Benchmark(Baseline = true)]
    public Task<int> Baseline() => Requests.Plain.Sender.Send(new Requests.Unlocked(42));
}
