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
        var watches = watchers.Select(watcher => Task.Run(() => FollowAsync(watcher, startRevision))).ToList();

        var (kills, failovers) = await RunWritersWithFaultsAsync(redis, store);
        await redis.SettleAsync();
        await store.PutAsync(EndKey, 0);

        var surviving = await store.ListChangesAsync<int>(KeyRange.All, startRevision).TakeWhile(change => change.Key != EndKey).ToListAsync();
        var positions = surviving.Select(change => change.Position).ToHashSet();
        var seen = await Task.WhenAll(watches).WaitAsync(TestTimeout);
        output.WriteLine(
            $"{surviving.Count} changes, {surviving.Count(change => change.Entry is null)} of them deletions, {kills} kills, {failovers} failovers; "
            + $"seen and lost: {string.Join(' ', seen.Select(watch => watch.Lost.Count))}");
        surviving.Count.ShouldBeGreaterThan(100);
        foreach (var (changes, lost) in seen)
        {
            changes.ShouldBe(surviving);
            lost.Where(positions.Contains).ShouldBeEmpty();
        }

        await CompareWithReplayAsync(store, surviving);
        foreach (var watcher in watchers)
            await watcher.DisposeAsync();
    }

    private static async Task CompareWithReplayAsync(RedisVersionedStore store, List<Change<int>> surviving)
    {
        var transactions = surviving.GroupBy(change => change.Revision).ToList();
        var sampleInterval = Math.Max(1, transactions.Count / SampledRevisions);
        var state = new Dictionary<string, Entry<int>?>(StringComparer.Ordinal);
        for (var index = 0; index < transactions.Count; index++)
        {
            foreach (var change in transactions[index])
                state[change.Key] = change.Entry;
            if (index % sampleInterval == 0)
                (await store.GetAllAsOfAsync<int>(Keys, transactions[index].Key)).ShouldBe(Keys.Select(key => state.GetValueOrDefault(key)));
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
                await RestartAsync(random.Next(ClientCount));
                if (clock.Elapsed < FailoverInterval * (failovers + 0.5))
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
                await KillAsync(writer);
        }

        async Task RestartAsync(int index)
        {
            kills++;
            await KillAsync(writers[index]);
            writers[index] = StartWriter();
        }

        Process StartWriter()
        {
            var seedArgument = seed.ToString(CultureInfo.InvariantCulture);
            seed++;
            string[] arguments = [typeof(StoreWriter).Assembly.Location, "write", redis.SentinelConnectionString, seedArgument];
            return Process.Start(new ProcessStartInfo("dotnet", arguments))!;
        }
    }

    private static async Task KillAsync(Process writer)
    {
        writer.Kill();
        await writer.WaitForExitAsync();
        writer.Dispose();
    }

    // Collects changes. When a loss is reported, discards the last change and resumes from the previous one.
    private static async Task<(List<Change<int>> Changes, List<ChangePosition> Lost)> FollowAsync(RedisVersionedStore store, long startRevision)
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
