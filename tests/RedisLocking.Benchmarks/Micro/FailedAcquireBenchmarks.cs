using BenchmarkDotNet.Attributes;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Micro;

#pragma warning disable CA1822 // BenchmarkDotNet calls instance methods.

/// <summary>Compares a failed attempt on a lock that this process holds with one on an unavailable <see cref="SemaphoreSlim"/>.</summary>
public class FailedAcquireBenchmarks
{
    private static readonly SemaphoreSlim UnavailableSemaphore = new(0);

    private RedisClient? _redis;
    private RedisLockProvider? _locks;
    private ILockLease? _held;

    internal static string Endpoint { get; set; } = "";

    internal static string KeyPrefix { get; set; } = "";

    [GlobalSetup]
    public async Task SetUpAsync()
    {
        _redis = await RedisClient.OpenAsync(Endpoint);
        _locks = _redis.CreateProvider(KeyPrefix);
        _held = await _locks.Mutex("micro").AcquireAsync(TimeSpan.Zero);
    }

    [GlobalCleanup]
    public async Task ReleaseAsync()
    {
        await _held!.DisposeAsync();
        await _locks!.DisposeAsync();
        await _redis!.DisposeAsync();
    }

    [Benchmark]
    public ValueTask<ILockLease?> Ours() => _locks!.Mutex("micro").TryAcquireAsync(TimeSpan.Zero);

    [Benchmark(Baseline = true)]
    public Task<bool> Baseline() => UnavailableSemaphore.WaitAsync(TimeSpan.Zero);
}
