using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures the bytes that Redis sends to a process with many watches, through a proxy that only the watches use.</summary>
internal sealed class WatchesScenario : IScenario
{
    private const int Watches = 1000;
    private const int Puts = 200;
    private const string Watched = "watched:";

    private static readonly string Value = new('x', 1000);

    // At this interval, most changes are read individually, which is the worst case for traffic.
    private static readonly TimeSpan PutInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(60);

    public string Name => "watches";

    public string Summary => "what Redis sends to 1,000 watches";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(15);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var watches = run.Options.Quick ? Watches / 10 : Watches;
        var puts = run.Options.Quick ? Puts / 10 : Puts;
        KeyRange[] keys = [.. Enumerable.Range(0, watches).Select(index => KeyRange.Key($"{Watched}{index}"))];
        (string Title, KeyRange[] Ranges, string WrittenPrefix)[] compared =
        [
            ($"{watches:N0} watches", keys, Watched),
            ("1 watch of the same keys", [KeyRange.Prefix(Watched)], Watched),
            ($"{watches:N0} watches, other keys written", keys, "other:"),
        ];

        var measurement = new Measurement(Name, $"{puts} puts of 1 KB", "KB sent");
        foreach (var (title, ranges, writtenPrefix) in compared)
        {
            string[] writtenKeys = [.. Enumerable.Range(0, puts).Select(index => $"{writtenPrefix}{index}")];
            var (initialBytes, changeBytes) = await CountSentBytesAsync(run, ranges, writtenKeys);
            measurement.Add(title, [changeBytes / 1000.0], ("initial KB", initialBytes / 1000.0));
        }

        yield return measurement;
    }

    private static async Task<(long InitialBytes, long ChangeBytes)> CountSentBytesAsync(BenchmarkRun run, KeyRange[] ranges, string[] writtenKeys)
    {
        await using var server = await RedisServer.StartAsync();
        await using var proxy = TcpProxy.Start(server.Port);
        await using var direct = await RedisClient.OpenAsync(server.Endpoint);
        await using var counted = await RedisClient.OpenAsync(proxy.Endpoint);
        await using var writer = direct.OpenStore(run.KeyPrefix);
        await using var watcher = counted.OpenStore(run.KeyPrefix);
        await writer.History.EnableAsync(new HistoryLimits { MaxVersions = HistoryScenario.RetainedVersions }, run.Stop);
        var revision = (await writer.PutAsync("first", 0, run.Stop)).ModifyRevision;

        using var stopWatching = CancellationTokenSource.CreateLinkedTokenSource(run.Stop);
        using var arrived = new SemaphoreSlim(0);
        var bytesBeforeWatches = proxy.BytesToClient;
        var watching = Task.WhenAll(ranges.Select(async range =>
        {
            await foreach (var _ in watcher.WatchAsync<string>(range, revision, stopWatching.Token))
                arrived.Release();
        }));
        try
        {
            // Let the watches start, so that their initial traffic isn't attributed to the puts.
            await Task.Delay(SettleTime, run.Stop);
            var bytesBeforePuts = proxy.BytesToClient;
            foreach (var key in writtenKeys)
            {
                await writer.PutAsync(key, Value, run.Stop);
                await Task.Delay(PutInterval, run.Stop);
            }

            var expectedChanges = writtenKeys.Count(key => ranges.Any(range => range.Contains(key)));
            for (var change = 0; change < expectedChanges; change++)
            {
                if (!await arrived.WaitAsync(DeliveryTimeout, run.Stop))
                    throw new TimeoutException("The watches did not get all changes.");
            }

            // Include the traffic that follows the last change.
            await Task.Delay(SettleTime, run.Stop);
            return (bytesBeforePuts - bytesBeforeWatches, proxy.BytesToClient - bytesBeforePuts);
        }
        finally
        {
            await stopWatching.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // A failed watch receives no more bytes, so the count would be too low.
            if (watching.IsFaulted)
                await watching;
        }
    }
}
