using System.Diagnostics;
using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>
/// Eight processes write 100 keys while processes are killed and the primary fails over. The test runs for a few seconds, or for
/// <c>OPTIMISTIC_SECONDS</c>. Eight watches must receive each surviving change once and in order, and must be notified of each received change that
/// was lost. Reading any revision must match a replay of the changes.
/// </summary>
[Tier.System]
public sealed class WatchUnderFaultsTests(ITestOutputHelper output)
{
    private const int ClientCount = 8;
    private const int SampledRevisions = 300;
    private const string EndKey = "end";

    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FailoverInterval = LongRun.Duration < TimeSpan.FromSeconds(12) ? LongRun.Duration : TimeSpan.FromSeconds(12);
    private static readonly string[] Keys = [.. Enumerable.Range(0, StoreWriter.KeyCount).Select(StoreWriter.GetKey)];

    [Fact]
    public async Task Watches_receive_each_surviving_change_once_and_in_order_despite_kills_and_failovers()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var store = CreateStore(redis);
        await store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await store.PutAsync("begin", 0)).ModifyRevision;
        var watchers = Enumerable.Range(0, ClientCount).Select(_ => CreateStore(redis)).ToList();
        var watches = watchers.Select(watcher => Task.Run(() => WatchUntilEndAsync(watcher, startRevision))).ToList();

        var (kills, failovers) = await RunWritersWithFaultsAsync(redis, store);
        await redis.SettleAsync();
        await store.PutAsync(EndKey, 0);

        var surviving = await store.ListChangesAsync<int>(KeyRange.All, startRevision).TakeWhile(change => change.Key != EndKey).ToListAsync();
        var survivingPositions = surviving.Select(change => change.Position).ToHashSet();
        var watchResults = await Task.WhenAll(watches).WaitAsync(TestTimeout);
        var deletionCount = surviving.Count(change => change.Entry is null);
        var lostCounts = string.Join(' ', watchResults.Select(result => result.Lost.Count));
        output.WriteLine($"{surviving.Count} changes, including {deletionCount} deletions; {kills} kills; {failovers} failovers");
        output.WriteLine($"Changes that each watch received and that were then lost: {lostCounts}");
        surviving.Count.ShouldBeGreaterThan(100);
        foreach (var (changes, lost) in watchResults)
        {
            changes.ShouldBe(surviving);
            lost.Where(survivingPositions.Contains).ShouldBeEmpty();
        }

        await AssertPastReadsMatchReplayAsync(store, surviving);
        foreach (var watcher in watchers)
            await watcher.DisposeAsync();
    }

    private static async Task AssertPastReadsMatchReplayAsync(RedisVersionedStore store, List<Change<int>> surviving)
    {
        var transactions = surviving.GroupBy(change => change.Revision).ToList();
        var sampleInterval = Math.Max(1, transactions.Count / SampledRevisions);
        var state = new Dictionary<string, Entry<int>?>(StringComparer.Ordinal);
        for (var index = 0; index < transactions.Count; index++)
        {
            foreach (var change in transactions[index])
                state[change.Key] = change.Entry;
            if (index % sampleInterval != 0)
                continue;

            var revision = transactions[index].Key;
            var expected = Keys.Select(key => state.GetValueOrDefault(key));
            (await store.GetAllAsOfAsync<int>(Keys, revision)).ShouldBe(expected);
        }
    }

    // Runs the writers, and returns the number of writer processes and primaries that were killed.
    private static async Task<(int Kills, int Failovers)> RunWritersWithFaultsAsync(RedisWithSentinels redis, RedisVersionedStore store)
    {
        var random = new Random(8);
        var seed = 0;
        var writers = Enumerable.Range(0, ClientCount).Select(_ => StartWriter()).ToList();
        var kills = 0;
        var failovers = 0;
        try
        {
            await Eventually.BecomesTrueAsync(
                async () => await store.CountAsync(KeyRange.All) > StoreWriter.KeyCount / 2,
                "the processes are writing",
                TestTimeout);
            var clock = Stopwatch.StartNew();
            while (clock.Elapsed < LongRun.Duration)
            {
                await Task.Delay(random.Next(500, 1000));
                await RestartWriterAsync(random.Next(ClientCount));

                // One failover is due in the middle of each interval.
                var nextFailoverTime = FailoverInterval * (failovers + 0.5);
                if (clock.Elapsed < nextFailoverTime)
                    continue;

                // Measure only the time during which writes are possible.
                clock.Stop();
                failovers++;
                var failed = redis.Primary;
                await redis.FailoverAsync();
                await redis.RestartAsReplicaAsync(failed);
                clock.Start();
            }

            return (kills, failovers);
        }
        finally
        {
            foreach (var writer in writers)
                await writer.DisposeAsync();
        }

        async Task RestartWriterAsync(int index)
        {
            kills++;
            await writers[index].DisposeAsync();
            writers[index] = StartWriter();
        }

        ServerProcess StartWriter()
        {
            var seedArgument = seed.ToString(CultureInfo.InvariantCulture);
            seed++;
            string[] arguments = [typeof(StoreWriter).Assembly.Location, "write", redis.SentinelConnectionString, seedArgument];
            return ServerProcess.Start(new Command("dotnet", arguments));
        }
    }

    // Collects changes until EndKey is written. When a loss is reported, discards the last change and resumes from the previous one.
    private static async Task<(List<Change<int>> Changes, List<ChangePosition> Lost)> WatchUntilEndAsync(RedisVersionedStore store, long startRevision)
    {
        var changes = new List<Change<int>>();
        var lost = new List<ChangePosition>();
        while (true)
        {
            try
            {
                var position = changes is [.., var last] ? last.Position : ChangePosition.EndOf(startRevision);
                await foreach (var change in store.WatchAsync<int>(KeyRange.All, position).TakeWhile(change => change.Key != EndKey))
                    changes.Add(change);
                return (changes, lost);
            }
            catch (HistoryCompactedException)
            {
                lost.Add(changes[^1].Position);
                changes.RemoveAt(changes.Count - 1);
            }
        }
    }

    private static RedisVersionedStore CreateStore(RedisWithSentinels redis) =>
        new(new RedisStoreOptions { ConnectionString = redis.SentinelConnectionString, OperationDeadline = TimeSpan.FromSeconds(50) });
}
