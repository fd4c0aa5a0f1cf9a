using RedisLocking.Optimistic.History;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Measures the Redis traffic of many watches in one process by using a proxy.</summary>
[Tier.System]
public sealed class WatchCostTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private const int WatchCount = 1000;

    private static readonly string Kilobyte = new('a', 1000);

    private readonly TcpProxy _network = TcpProxy.Start(fixture.Server.Port);
    private readonly string _prefix = $"store-{Guid.NewGuid():N}"[..14];
    private RedisVersionedStore _writer = null!;
    private long _startRevision;

    public async ValueTask InitializeAsync()
    {
        _writer = CreateStore(fixture.Server.ConnectionString);
        await _writer.History.EnableAsync(new HistoryLimits());
        _startRevision = (await _writer.PutAsync("begin", "")).ModifyRevision;
    }

    public async ValueTask DisposeAsync()
    {
        await _writer.DisposeAsync();
        await _network.DisposeAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(WatchCount)]
    public async Task Thousand_watches_receive_at_most_twice_the_bytes_of_one_watch(int keyCount)
    {
        const int changes = 200;
        var bytesForOneWatch = await MeasureBytesAsync([KeyRange.Prefix("key:")]);
        var bytesForManyWatches = await MeasureBytesAsync([.. Enumerable.Range(0, WatchCount).Select(number => KeyRange.Key(GetKey(number)))]);

        bytesForManyWatches.ShouldBeLessThanOrEqualTo(2 * bytesForOneWatch);

        // The same amount of data is also written to a key that isn't watched, so receiving that data would exceed the upper bound.
        bytesForOneWatch.ShouldBeInRange(changes * Kilobyte.Length, 2 * changes * Kilobyte.Length);

        string GetKey(int number) => $"key:{number % keyCount}";

        async Task<long> MeasureBytesAsync(KeyRange[] ranges)
        {
            var startRevision = (await _writer.PutAsync("begin", "")).ModifyRevision;
            await using var store = CreateStore(_network.Endpoint);
            await store.GetAsync<string>("begin"); // Connect before measuring.
            var bytesBefore = _network.BytesToClient;

            // Each watch counts its changes until it receives an empty string.
            var watches = ranges
                .Select(range => store.WatchAsync<string>(range, startRevision))
                .Select(watch => watch.TakeWhile(change => change.Entry!.Value.Length > 0).CountAsync().AsTask())
                .ToList();
            for (var number = 0; number < changes; number++)
                await _writer.ChangeAllAsync([EntryChange.Put(GetKey(number), Kilobyte), EntryChange.Put("other", Kilobyte)]);
            await _writer.ChangeAllAsync([.. Enumerable.Range(0, keyCount).Select(number => EntryChange.Put(GetKey(number), ""))]);

            var watchesPerChange = ranges.Length > keyCount ? WatchCount : 1;
            (await Task.WhenAll(watches).WithTestTimeout()).Sum().ShouldBe(watchesPerChange * changes);
            return _network.BytesToClient - bytesBefore;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Thousand_watches_start_with_few_calls_on_a_slow_network(bool resumesFromPosition)
    {
        await _writer.ChangeAllAsync([.. Enumerable.Range(0, WatchCount).Select(number => EntryChange.Put($"{number}", 0))]);
        var positions = await _writer.ListChangesAsync<int>(KeyRange.All, _startRevision).ToDictionaryAsync(change => change.Key, change => change.Position);
        _network.DelayToServer = TimeSpan.FromMilliseconds(5);
        _network.DelayToClient = TimeSpan.FromMilliseconds(5);
        await using var store = CreateStore(_network.Endpoint);
        await store.GetAsync<string>("begin"); // Connect before the watches start.

        var watches = positions.Select(pair =>
        {
            var range = KeyRange.Key(pair.Key);
            var watch = resumesFromPosition ? store.WatchAsync<int>(range, pair.Value) : store.WatchAsync<int>(range);
            return watch.FirstAsync().AsTask();
        }).ToList();

        // This call is of the same type as the reads of the start positions, and such calls are sent in order. So it completes after all of them.
        await ((RedisStoreHistory)store.History).RemoveExpiredAsync(new("", _prefix, ""));
        await _writer.ChangeAllAsync([.. positions.Keys.Select(key => EntryChange.Put(key, 1))]);

        (await Task.WhenAll(watches).WithTestTimeout()).ShouldAllBe(change => change.Entry!.Value == 1);

        // The number of calls in flight is limited, so one call per watch could exceed the default deadline.
        _network.ScriptCalls.ShouldBeLessThan(WatchCount / 5);
    }

    [Fact]
    public async Task Only_a_few_megabytes_are_buffered_for_a_stalled_consumer()
    {
        await using var store = CreateStore(_network.Endpoint);
        await using var stopped = store.WatchAsync<string>(KeyRange.Key("large"), _startRevision).GetAsyncEnumerator();
        await using var running = store.WatchAsync<string>(KeyRange.Key("small"), _startRevision).GetAsyncEnumerator();
        await WriteAsync("");
        await Task.WhenAll(stopped.NextAsync(), running.NextAsync());

        for (var number = 0; number < 10; number++)
        {
            await WriteAsync(new string('a', 1_000_000));
            await running.NextAsync();
        }

        _network.BytesToClient.ShouldBeLessThan(Watch.MaxBacklogBytes + (3 * StoreLimits.MaxValueBytes));

        async Task WriteAsync(string large) => await _writer.ChangeAllAsync([EntryChange.Put("large", large), EntryChange.Put("small", "")]);
    }

    [Fact]
    public async Task Current_watch_neither_waits_for_nor_adds_to_the_reads_of_a_watch_that_is_catching_up()
    {
        for (var round = 0; round < 20; round++)
            await _writer.ChangeAllAsync([.. Enumerable.Range(0, WatchCount).Select(number => EntryChange.Put($"{number}", round))]);
        var recentRevision = (await _writer.PutAsync("recent", 0)).ModifyRevision;
        await _writer.PutAsync("a", 1);
        _network.DelayToClient = TimeSpan.FromMilliseconds(20);
        await using var store = CreateStore(_network.Endpoint);
        using var cancel = new CancellationTokenSource();
        var behind = store.WatchAsync<int>(KeyRange.Key("a"), _startRevision, cancel.Token).FirstAsync().AsTask();

        await using var current = store.WatchAsync<int>(KeyRange.All, recentRevision).GetAsyncEnumerator();
        await current.NextAsync();
        await _writer.PutAsync("a", 2);
        await current.NextAsync();

        // Catching up takes 200 reads.
        behind.IsCompleted.ShouldBeFalse();

        // The consumer of the current watch stops reading, so its watch falls behind and joins these reads. They must remain filtered: the limit is
        // 500 bytes per call, and an unfiltered page would exceed 10,000 bytes.
        var bytesBefore = _network.BytesToClient;
        var callsBefore = _network.ScriptCalls;
        await _writer.PutAsync("a", 3);
        await Eventually.BecomesTrueAsync(() => _network.ScriptCalls >= callsBefore + 10, "the other watch has made more reads");
        (_network.BytesToClient - bytesBefore).ShouldBeLessThan(500 * (_network.ScriptCalls - callsBefore));
        await cancel.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => behind.WithTestTimeout());
    }

    [Fact]
    public async Task Idle_watches_share_one_call_per_second_and_stop_polling_when_the_last_one_is_canceled()
    {
        await using var store = CreateStore(_network.Endpoint);
        using var cancel = new CancellationTokenSource();
        await _writer.PutAsync("a", "");
        var watches = Enumerable.Range(0, WatchCount)
            .Select(_ => store.WatchAsync<string>(KeyRange.All, _startRevision, cancel.Token).GetAsyncEnumerator())
            .ToList();
        await Task.WhenAll(watches.Select(watch => watch.NextAsync()));
        var idle = Task.WhenAll(watches.Select(watch => watch.MoveNextAsync().AsTask()));
        var callsBefore = _network.ScriptCalls;
        var start = TimeProvider.System.GetTimestamp();

        await Task.Delay(TimeSpan.FromSeconds(2));

        // Allow one read after the subscription, one after its new connection, and one that might already be in flight.
        var scriptCalls = _network.ScriptCalls - callsBefore;
        var elapsedSeconds = (long)TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        scriptCalls.ShouldBeLessThanOrEqualTo(4 + elapsedSeconds);
        await cancel.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => idle.WithTestTimeout());

        // PUBLISH returns the number of subscribers that received the message.
        await Eventually.BecomesTrueAsync(
            async () => (await fixture.Server.CliAsync("PUBLISH", $"{_prefix}:revision:changed", "")).Number == 0,
            "the store has unsubscribed from change notifications");
    }

    private RedisVersionedStore CreateStore(string connection) =>
        new(new RedisStoreOptions { ConnectionString = connection, KeyPrefix = _prefix, OperationDeadline = TimeSpan.FromSeconds(30) });
}
