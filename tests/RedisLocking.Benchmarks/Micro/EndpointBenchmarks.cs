using BenchmarkDotNet.Attributes;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.Benchmarks.Micro;

/// <summary>Measures the overhead of <c>UseLocking</c> for an endpoint without a lock. It should allocate nothing, not even an async state machine.</summary>
public class UnlockedEndpointBenchmarks
{
    private readonly HttpContext _request = Endpoints.WithLocking.CreateRequest("some metadata");

    [Benchmark]
    public Task Ours() => Endpoints.WithLocking.Pipeline(_request);

    [Benchmark(Baseline = true)]
    public Task Baseline() => Endpoints.Plain.Pipeline(_request);
}

/// <summary>Compares the locking middleware with acquiring the same in-memory lock directly.</summary>
public class LockedEndpointBenchmarks
{
    private readonly HttpContext _request = Endpoints.WithLocking.CreateRequest(new LockedAttribute("order:{id}"));

    [Benchmark]
    public Task Ours() => Endpoints.WithLocking.Pipeline(_request);

    [Benchmark(Baseline = true)]
    public async Task Baseline()
    {
        await using var lease = await Endpoints.Plain.Locks.Mutex(LockName.Format($"order:{42}")).AcquireAsync(TimeSpan.Zero);
        await Endpoints.Plain.Pipeline(_request);
    }
}
