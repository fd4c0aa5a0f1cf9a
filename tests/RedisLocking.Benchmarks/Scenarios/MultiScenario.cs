using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Compares acquiring multiple free locks in one call with the same number of raw acquire and release pairs.</summary>
internal sealed class MultiScenario : IScenario
{
    public string Name => "multi";

    public string Summary => "acquire multiple locks in one call";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(25);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.CreateProvider(run.KeyPrefix);
        var pairs = new UncontendedPairs(run, locks, await RawLock.LoadAsync(redis), Name);
        foreach (var count in (int[])[2, 10])
        {
            yield return await pairs.MeasureAsync($"all of {count}, 1 worker", workers: 1, (provider, _, name) => AllOf(provider, name, count), count);
            yield return await pairs.MeasureAsync($"all of {count}, 64 workers", workers: 64, (provider, _, name) => AllOf(provider, name, count), count);
        }
    }

    private static IDistributedLock AllOf(RedisLockProvider provider, string name, int count) =>
        provider.AllOf([.. Enumerable.Range(0, count).Select(index => new LockName($"{name}:{index}"))]);
}
