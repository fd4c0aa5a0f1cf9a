using System.Globalization;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Optimistic;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures the write overhead of value history, and compares the latency of a watch with etcd.</summary>
internal sealed class HistoryScenario : IScenario
{
    public const int RetainedVersions = 100;

    private const int Workers = 64;
    private const int Keys = 100;

    // History always retains the versions from the last minute. Revisions are in microseconds.
    private const long TwoMinutesInMicroseconds = 120_000_000;

    public string Name => "history";

    public string Summary => "writes with a history, and watches";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(60);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        yield return await MeasureWritesAsync(run, redis);

        await using var etcd = await EtcdServer.TryStartAsync(run.Stop);
        yield return await WatchDelays.MeasureAsync(run, new Measurement(Name, "2 processes", "µs"), run.Endpoint, etcd?.Address);

        if (run.Network is null)
            yield break;
        using var etcdProxy = etcd is null ? null : LatencyProxy.TryStart(etcd.Address.Authority, run.Options.Latency);
        var etcdProxyAddress = etcdProxy is null ? null : new Uri($"http://{etcdProxy.Endpoint}");
        yield return await WatchDelays.MeasureAsync(run, new Measurement(Name, "2 processes, network", "µs"), run.Network.Endpoint, etcdProxyAddress);
    }

    private async Task<Measurement> MeasureWritesAsync(BenchmarkRun run, RedisClient redis)
    {
        await using var withHistory = redis.OpenStore(run.KeyPrefix + "-kept");
        await using var plain = redis.OpenStore(run.KeyPrefix + "-plain");
        await withHistory.History.EnableAsync(new HistoryLimits { MaxVersions = RetainedVersions }, run.Stop);

        // Fill the history of every key before the measurement.
        for (var version = 0; version <= RetainedVersions; version++)
            await withHistory.ChangeAllAsync([.. Enumerable.Range(0, Keys).Select(key => EntryChange.Put($"{key}", version))], run.Stop);

        var turnDuration = run.GetTurnDuration(seconds: 1, quickSeconds: 0.1);
        var rounds = await run.AlternateAsync(
            async () =>
            {
                // Advance the revision so that the previous turn's versions are old, and this turn removes as many versions as it adds.
                // The "h" prefix in the revision key indicates that the store has a history.
                var lastRevision = (await withHistory.PutAsync("0", 0)).ModifyRevision;
                await redis.Database.StringSetAsync($"{run.KeyPrefix}-kept:revision", $"h{lastRevision + TwoMinutesInMicroseconds}");
                return await MeasureAsync(withHistory);
            },
            () => MeasureAsync(plain));
        await withHistory.History.DisableAsync(run.Stop);

        var measurement = new Measurement(Name, $"{Workers} workers, {Keys} entries", "writes/s");
        string[] titles = [$"with {RetainedVersions} kept versions", "without a history"];
        foreach (var (title, turns) in titles.Zip(rounds))
            measurement.Add(title, [.. turns.Select(result => result.Load)], ("µs of Redis", turns.Median(result => result.RedisMicrosecondsPerWrite)));
        return measurement;

        // Record the server's CPU time, which depends less on other load on the machine than the throughput does.
        async Task<(LoadResult Load, double RedisMicrosecondsPerWrite)> MeasureAsync(RedisVersionedStore store)
        {
            var before = await ReadProcessorTimeAsync(redis);
            var load = await PutAsync(store);
            var processorTime = await ReadProcessorTimeAsync(redis) - before;
            return (load, processorTime.TotalMicroseconds / load.Operations);
        }

        Task<LoadResult> PutAsync(RedisVersionedStore store) => Load.RunAsync(
            Workers, turnDuration,
            async (_, clock) =>
            {
                var done = 0L;
                for (; clock.IsRunning; done++)
                    await store.PutAsync($"{Random.Shared.Next(Keys)}", done);
                return done;
            },
            run.Stop);
    }

    private static async Task<TimeSpan> ReadProcessorTimeAsync(RedisClient redis)
    {
        var info = await redis.ReadInfoAsync("cpu");
        var seconds = info
            .Where(field => field.Key is "used_cpu_user" or "used_cpu_sys")
            .Sum(field => double.Parse(field.Value, CultureInfo.InvariantCulture));
        return TimeSpan.FromSeconds(seconds);
    }
}
