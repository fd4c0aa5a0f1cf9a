using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Compares listing pages of a million held locks with a plain SCAN, and then lists a million entries of a versioned store.</summary>
internal sealed class ListScenario : IScenario
{
    private const int PageSize = 100;
    private const int MeasuredPages = 1000;
    private const int BatchSize = 1000;

    // Writes lock keys in the provider's format, a thousand per call. In both scripts, ARGV is the first index, the count and the key prefix.
    private const string CreateLocksScript = """
        for i = ARGV[1], ARGV[1] + ARGV[2] - 1 do
          redis.call('SET', ARGV[3] .. ':{listed:' .. i .. '}', 'v1/web-1/4711/k3x9c8w2m5qp/1795267544' .. string.format('%06d', i % 1000000), 'PX', 600000)
        end
        """;

    private const string DeleteLocksScript = "for i = ARGV[1], ARGV[1] + ARGV[2] - 1 do redis.call('UNLINK', ARGV[3] .. ':{listed:' .. i .. '}') end";

    public string Name => "list";

    public string Summary => "list a million held locks and a million entries, in pages";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(70);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.CreateProvider(run.KeyPrefix);
        var count = run.Options.Quick ? 100_000 : 1_000_000;
        await RunInBatchesAsync(redis, run, count, CreateLocksScript);
        var slowLogLengthBefore = await GetSlowLogLengthAsync(redis);

        var listLatencies = new LatencyHistogram();
        var scanLatencies = new LatencyHistogram();
        string? cursor = null;
        var scanCursor = "0";
        for (var page = 0; page < MeasuredPages; page++)
        {
            run.Stop.ThrowIfCancellationRequested();
            var startedAt = Stopwatch.GetTimestamp();
            cursor = (await locks.Administration.ListAsync("listed:", cursor, PageSize)).Next;
            listLatencies.Add(Stopwatch.GetTimestamp() - startedAt);

            startedAt = Stopwatch.GetTimestamp();
            var scanReply = await redis.Database.ExecuteAsync("SCAN", scanCursor, "COUNT", PageSize);
            var cursorAndKeys = (RedisResult[])scanReply!;
            scanCursor = (string)cursorAndKeys[0]!;
            scanLatencies.Add(Stopwatch.GetTimestamp() - startedAt);
        }

        var newSlowLogEntries = await GetSlowLogLengthAsync(redis) - slowLogLengthBefore;
        await RunInBatchesAsync(redis, run, count, DeleteLocksScript);
        foreach (var (fraction, name) in new[] { (0.5, "p50"), (0.99, "p99") })
        {
            yield return new Measurement(Name, $"a page of {PageSize} of {count:N0} locks, {name}", "ms")
                .Add("ListAsync", [listLatencies.GetPercentileMicroseconds(fraction) / 1000], ("slow log entries", newSlowLogEntries))
                .Add("SCAN", [scanLatencies.GetPercentileMicroseconds(fraction) / 1000]);
        }

        yield return await EntryListings.MeasureAsync(run, Name, count);
    }

    private static async Task RunInBatchesAsync(RedisClient redis, BenchmarkRun run, int count, string script)
    {
        for (var first = 0; first < count; first += BatchSize)
            await redis.Database.ScriptEvaluateAsync(script, values: [first, BatchSize, run.KeyPrefix]);
    }

    private static async Task<long> GetSlowLogLengthAsync(RedisClient redis) => (long)await redis.Database.ExecuteAsync("SLOWLOG", "LEN");
}
