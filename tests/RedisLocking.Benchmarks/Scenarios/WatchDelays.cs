using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;
using RedisLocking.Optimistic;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures the time from a put in this process until a watch in another process receives the change.</summary>
internal static class WatchDelays
{
    private const string Key = "a";

    private static readonly TimeSpan Idle = TimeSpan.FromMilliseconds(3);

    /// <summary>Adds results for the store, for etcd if an address is specified, and for an idle round trip to Redis.</summary>
    public static async Task<Measurement> MeasureAsync(BenchmarkRun run, Measurement measurement, string redisEndpoint, Uri? etcdAddress)
    {
        var prefix = run.KeyPrefix + "-watched";
        await using var redis = await RedisClient.OpenAsync(redisEndpoint);
        await using var store = redis.OpenStore(prefix);
        using var etcd = etcdAddress is null ? null : new EtcdClient(etcdAddress);
        await using var watchers = await run.StartWorkersAsync(etcd is null ? 1 : 2, redisEndpoint);

        await store.History.EnableAsync(new HistoryLimits { MaxVersions = HistoryScenario.RetainedVersions }, run.Stop);
        var first = await store.PutAsync(Key, 0, run.Stop);
        await watchers[0].SendAsync<DoneReply>(new WatchStoreRequest(prefix, Key, first.ModifyRevision));
        List<(string Name, Func<Task<TimeSpan>> Sample)> compared =
            [("watch of the store", () => MeasureDelayAsync(watchers[0], async () => await store.PutAsync(Key, 1), run.Stop))];
        if (etcd is not null)
        {
            await watchers[1].SendAsync<DoneReply>(new WatchEtcdRequest(etcdAddress!, Key));
            compared.Add(("watch of etcd", () => MeasureDelayAsync(watchers[1], () => etcd.PutAsync(Key, "1", run.Stop), run.Stop)));
        }

        compared.Add(("idle PING", () => MeasurePingAsync(watchers[0])));

        var turnDuration = run.GetTurnDuration(seconds: 1, quickSeconds: 0.1);
        var rounds = await run.AlternateAsync([.. compared.Select(candidate => CreateTurn(candidate.Sample))]);
        await store.History.DisableAsync(run.Stop);

        foreach (var (candidate, turns) in compared.Zip(rounds))
            measurement.Add(candidate.Name, turns.Select(delays => delays.Median()), ("p99", turns.SelectMany(delays => delays).Percentile(0.99)));
        return measurement;

        Func<Task<List<double>>> CreateTurn(Func<Task<TimeSpan>> sample) => () => SampleAsync(sample, turnDuration);
    }

    private static async Task<TimeSpan> MeasurePingAsync(WorkerProcess watcher)
    {
        var ping = await watcher.SendAsync<PingReply>(new PingRequest(Idle));
        return Stopwatch.GetElapsedTime(0, ping.Ticks);
    }

    private static async Task<List<double>> SampleAsync(Func<Task<TimeSpan>> sample, TimeSpan turnDuration)
    {
        var delays = new List<double>();
        for (var clock = new TurnClock(turnDuration); clock.IsRunning || delays.Count == 0;)
        {
            var delay = await sample();
            delays.Add(delay.TotalMicroseconds);
        }

        return delays;
    }

    private static async Task<TimeSpan> MeasureDelayAsync(WorkerProcess watcher, Func<Task> put, CancellationToken stop)
    {
        // Send the request before the pause, so that the watcher is idle again when the change arrives.
        var arrival = watcher.SendAsync<ChangeReply>(new NextChangeRequest());
        await Task.Delay(Idle, stop);
        var startedAt = Stopwatch.GetTimestamp();
        await put();
        var change = await arrival;
        var delay = Stopwatch.GetElapsedTime(startedAt, change.At);
        return delay > TimeSpan.Zero ? delay : throw new InvalidOperationException("A watch reported a change before the put.");
    }
}
