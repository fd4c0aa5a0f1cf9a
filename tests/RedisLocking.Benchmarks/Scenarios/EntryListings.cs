using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Lists all entries of a large versioned store, and counts the resulting entries in the Redis slow log.</summary>
internal static class EntryListings
{
    private const int BatchSize = 1000;
    private const int SlowLogLength = 100_000;
    private const string Prefix = "listed:";

    public static async Task<Measurement> MeasureAsync(BenchmarkRun run, string scenario, int count)
    {
        // The server is always a private one, because this measurement resizes and clears the slow log.
        await using var server = await RedisServer.StartAsync();
        await using var redis = await RedisClient.OpenAsync(server.Endpoint);
        await using var store = redis.OpenStore("store");
        var admin = redis.Connection.GetServers()[0];
        await admin.ConfigSetAsync("slowlog-max-len", SlowLogLength);
        foreach (var numbers in Enumerable.Range(0, count).Chunk(BatchSize))
            await store.ChangeAllAsync([.. numbers.Select(number => EntryChange.Put($"{Prefix}{number}", number))], run.Stop);

        var measurement = new Measurement(scenario, $"{count:N0} entries of a store", "s");
        await AddAsync("first page, which builds the index", async () => await store.ListAsync<int>(KeyRange.Prefix(Prefix), cancellationToken: run.Stop));
        await AddAsync("all, in pages of 100", () => ListAllAsync(store, count, pageSize: 100, run.Stop));
        await AddAsync("all, in the largest pages", () => ListAllAsync(store, count, pageSize: 1000, run.Stop));
        return measurement;

        async Task AddAsync(string name, Func<Task> list)
        {
            await admin.SlowlogResetAsync();
            var before = await ServerCommands.ReadAsync(redis);
            var startedAt = Stopwatch.GetTimestamp();
            await list();
            var elapsed = Stopwatch.GetElapsedTime(startedAt);
            var slowLogEntries = (long)await admin.ExecuteAsync("SLOWLOG", "LEN");
            var commands = (await ServerCommands.ReadAsync(redis)).Since(before);
            measurement.Add(
                name, [elapsed.TotalSeconds],
                ("scripts", commands.Scripts),
                ("µs for each script", (double)commands.ScriptMicroseconds / commands.Scripts),
                ("slow log entries", slowLogEntries));
        }
    }

    private static async Task ListAllAsync(RedisVersionedStore store, int count, int pageSize, CancellationToken stop)
    {
        var listed = 0;
        string? after = null;
        do
        {
            var page = await store.ListAsync<int>(KeyRange.Prefix(Prefix), after, pageSize, stop);
            listed += page.Entries.Count;
            after = page.Next;
        }
        while (after is not null);

        if (listed != count)
            throw new InvalidOperationException($"The store listed {listed} of {count} entries.");
    }
}
