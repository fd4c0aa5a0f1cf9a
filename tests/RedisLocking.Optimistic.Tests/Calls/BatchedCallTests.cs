using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Verifies that batched calls succeed or fail independently.</summary>
[Tier.System]
public sealed class BatchedCallTests : DedicatedRedisTestBase
{
    // The number of calls that the store sends immediately, before it starts to queue calls for a batch.
    private const int UnbatchedCalls = 2;
    private const int QueuedCalls = 60;
    private const int BatchesOfQueuedCalls = 2;

    // More batches than the store ever has in flight.
    private const int BlockingBatches = 64;

    private TcpProxy _network = null!;
    private RedisVersionedStore _store = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _store = DisposeAfterTest(CreateStore(TimeSpan.FromSeconds(30)));

        // Connect before the tests count calls or hold replies.
        await _store.PutAsync("connect", 1);
        await _store.Sequence("connect").NextAsync();
    }

    [Fact]
    public async Task Calls_made_while_others_are_in_flight_share_a_batch()
    {
        var callsBefore = _network.ScriptCalls;
        _network.HoldReplies();
        var puts = Enumerable.Range(0, UnbatchedCalls + QueuedCalls).Select(key => _store.PutAsync($"key:{key}", key).AsTask()).ToList();
        _network.PassReplies();

        var entries = await Task.WhenAll(puts).WithTestTimeout();

        (_network.ScriptCalls - callsBefore)
            .ShouldBe(UnbatchedCalls + BatchesOfQueuedCalls, "two calls are sent immediately, and the rest are sent in two batches");
        entries.Select(entry => (entry.Key, entry.Value)).ShouldBe(Enumerable.Range(0, UnbatchedCalls + QueuedCalls).Select(key => ($"key:{key}", key)));
        entries.Select(entry => entry.ModifyRevision).Distinct().Count().ShouldBe(entries.Length);
        (await _store.GetAllAsync<int>(entries.Select(entry => entry.Key))).ShouldBe(entries);
    }

    [Fact]
    public async Task Failed_call_in_a_batch_does_not_affect_the_other_calls()
    {
        // Call 7 fails because its key contains unrelated data, and call 9 because it compares a string with a number.
        await Server.CliAsync("SET", "store:{key:7}", "x");
        await _store.PutAsync("key:9", "text");
        _network.HoldReplies();
        var calls = Enumerable.Range(0, UnbatchedCalls + QueuedCalls).Select(key =>
        {
            var condition = key == 9 ? Compare.Value("key:9").Greater(3) : Compare.Absent($"other:{key}");
            return _store.Txn().If(condition).Then(Op.Put($"key:{key}", key)).CommitAsync().AsTask();
        }).ToList();
        _network.PassReplies();

        await Should.ThrowAsync<Exception>(Task.WhenAll(calls)).WithTestTimeout();

        calls[7].Exception!.InnerException.ShouldBeOfType<StoreUnavailableException>().Message.ShouldContain("store:{key:7}");
        calls[9].Exception!.InnerException.ShouldBeOfType<InvalidOperationException>().Message.ShouldContain("'key:9' is a string");
        calls.Where((_, key) => key is not (7 or 9)).ShouldAllBe(call => call.Result.Succeeded);
        (await _store.GetAsync<string>("key:9"))!.Value.ShouldBe("text");
        (await _store.GetAsync<int>("key:59"))!.Value.ShouldBe(59);
    }

    [Fact]
    public async Task Batched_calls_for_one_entry_are_applied_sequentially()
    {
        var entry = await _store.PutAsync("a", 0);
        _network.HoldReplies();
        var puts = Enumerable.Range(0, UnbatchedCalls + QueuedCalls)
            .Select(value => _store.Txn().If(Compare.Version("a").Equal(entry.Version)).Then(Op.Put("a", value)).CommitAsync().AsTask())
            .ToList();
        _network.PassReplies();

        var results = await Task.WhenAll(puts).WithTestTimeout();

        results.Count(result => result.Succeeded).ShouldBe(1);
        (await _store.GetAsync<int>("a"))!.Version.ShouldBe(entry.Version + 1);
    }

    [Fact]
    public async Task Large_puts_are_sent_individually_and_sequence_calls_are_batched()
    {
        const int largePuts = 8;

        // Two values of this size exceed the 64 KB limit of a batch.
        var text = new string('a', 40_000);
        var callsBefore = _network.ScriptCalls;
        _network.HoldReplies();
        var puts = Enumerable.Range(0, largePuts).Select(key => _store.PutAsync($"key:{key}", text).AsTask()).ToList();
        var allocations = Enumerable.Range(0, UnbatchedCalls + QueuedCalls).Select(_ => _store.Sequence("invoice").NextAsync(3).AsTask()).ToList();
        _network.PassReplies();

        await Task.WhenAll(puts).WithTestTimeout();
        var ranges = await Task.WhenAll(allocations).WithTestTimeout();
        var expectedNumbers = Enumerable.Range(1, 3 * (UnbatchedCalls + QueuedCalls)).Select(number => (long)number);
        ranges.SelectMany(range => range.Numbers()).ShouldBe(expectedNumbers, ignoreOrder: true);
        (_network.ScriptCalls - callsBefore).ShouldBe(largePuts + UnbatchedCalls + BatchesOfQueuedCalls);
    }

    [Fact]
    public async Task Queued_call_is_never_sent_after_its_deadline_or_cancellation()
    {
        var time = new ManualTime();
        await using var shortDeadlineStore = CreateStore(TimeSpan.FromSeconds(1), time);
        await shortDeadlineStore.PutAsync("connect", 1);
        _network.HoldReplies();
        var sent = Enumerable.Range(0, UnbatchedCalls).Select(key => shortDeadlineStore.PutAsync($"sent:{key}", 1).AsTask()).ToList();

        // Each of these calls fills a batch, so no further calls are sent when the first replies are slow.
        var large = Enumerable.Range(0, BlockingBatches)
            .Select(key => shortDeadlineStore.PutAsync($"large:{key}", new string('a', 40_000)).AsTask())
            .ToList();
        using var cancellation = new CancellationTokenSource();
        var canceled = shortDeadlineStore.PutAsync("canceled", 1, cancellation.Token).AsTask();
        var late = shortDeadlineStore.PutAsync("late", 1).AsTask();
        await cancellation.CancelAsync();
        time.Advance(TimeSpan.FromSeconds(1));

        foreach (var call in sent)
            (await Should.ThrowAsync<StoreUnavailableException>(call).WithTestTimeout()).MayHaveHappened.ShouldBeTrue();
        await Should.ThrowAsync<StoreUnavailableException>(Task.WhenAll(large)).WithTestTimeout();
        await Should.ThrowAsync<OperationCanceledException>(canceled).WithTestTimeout();
        (await Should.ThrowAsync<StoreUnavailableException>(late).WithTestTimeout()).MayHaveHappened.ShouldBeFalse();
        _network.PassReplies();

        (await _store.GetAsync<int>("canceled")).ShouldBeNull();
        (await _store.GetAsync<int>("late")).ShouldBeNull();
    }

    private RedisVersionedStore CreateStore(TimeSpan deadline, TimeProvider? time = null) =>
        new(new RedisStoreOptions { ConnectionString = _network.Endpoint, OperationDeadline = deadline }, time);
}
