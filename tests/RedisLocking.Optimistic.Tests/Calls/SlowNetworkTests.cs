using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Uses a manual clock to test replies that take most of the default two-second deadline.</summary>
[Tier.System]
public sealed class SlowNetworkTests : DedicatedRedisTestBase
{
    private readonly ManualTime _time = new();
    private TcpProxy _network = null!;
    private RedisVersionedStore _store = null!;
    private RedisVersionedStore _otherStore = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _store = DisposeAfterTest(new RedisVersionedStore(new RedisStoreOptions { ConnectionString = _network.Endpoint }, _time));
        _otherStore = DisposeAfterTest(
            new RedisVersionedStore(new RedisStoreOptions { ConnectionString = Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) }));
        await _store.PutAsync("a", 1).WithTestTimeout();
    }

    public override async ValueTask DisposeAsync()
    {
        _network.PassRequests();
        _network.PassReplies();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Reply_to_the_first_attempt_is_used_after_the_call_was_resent()
    {
        _network.HoldReplies();
        var putting = _store.PutAsync("b", 2).AsTask();
        await WaitUntilStoredAsync("b");

        // Hold back the second attempt, so that only the first attempt can produce a reply.
        var secondAttemptHeld = _network.HoldRequestsFromNextScriptCall();

        _time.Advance(TimeSpan.FromSeconds(1.5));
        await secondAttemptHeld.WithTestTimeout();
        _network.PassReplies();

        (await putting.WithTestTimeout()).ShouldBe(await _otherStore.GetAsync<int>("b"));
    }

    [Fact]
    public async Task First_call_of_a_script_needs_one_round_trip()
    {
        _network.HoldReplies();

        var allocating = _store.Sequence("invoice").NextAsync().AsTask();

        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", "store:sequence:{invoice}")).Number == 1, "the script has run");
        _network.PassReplies();
        (await allocating.WithTestTimeout()).First.ShouldBe(1);
    }

    [Fact]
    public async Task Calls_do_not_wait_for_slow_replies_to_other_calls()
    {
        _network.HoldReplies();
        var puts = Enumerable.Range(0, 200).Select(key => _store.PutAsync($"key:{key}", key).AsTask()).ToList();

        _time.Advance(TimeSpan.FromMilliseconds(250));

        await WaitUntilStoredAsync("key:199");
        _network.PassReplies();

        // A version that equals the create revision shows that the entry was written only once.
        (await Task.WhenAll(puts).WithTestTimeout()).ShouldAllBe(entry => entry.Version == entry.CreateRevision);
    }

    [Fact]
    public async Task Expired_call_is_not_resent_with_the_rest_of_its_batch()
    {
        // The long deadline gives the later call 7 seconds for retry delays while it waits for a new connection.
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = _network.Endpoint, OperationDeadline = TimeSpan.FromMinutes(1) },
            _time);
        await store.PutAsync("a", 2).WithTestTimeout();

        // Two calls remain in flight, so the next two are queued and share a batch. Their deadlines are at 60 s and 67 s.
        _network.HoldReplies();
        Task[] putsInFlight = [store.PutAsync("b", 1).AsTask(), store.PutAsync("c", 1).AsTask()];
        var earlyPut = store.PutAsync("key:early", 1).AsTask();
        _time.Advance(TimeSpan.FromSeconds(7));
        var laterPut = store.PutAsync("key:later", 2).AsTask();
        await WaitUntilStoredAsync("c");

        // The first attempt of the batch doesn't reach Redis, and the store can't reconnect to retry it.
        await _network.RefuseConnectionsAsync();
        var firstAttempt = _network.DetainNextRequestContaining("key:early");
        _time.Advance(TimeSpan.FromSeconds(0.5));
        await firstAttempt.Caught.WithTestTimeout();

        // At 60 s, only the early call has expired.
        _time.Advance(TimeSpan.FromSeconds(52.5));
        (await Should.ThrowAsync<StoreUnavailableException>(_time.AdvanceSlowlyUntilAsync(earlyPut)).WithTestTimeout()).MayHaveHappened.ShouldBeTrue();
        _network.PassReplies();
        _network.AcceptConnections();
        var stored = await _time.AdvanceSlowlyUntilAsync(laterPut).WithTestTimeout();
        await Should.ThrowAsync<StoreUnavailableException>(Task.WhenAll(putsInFlight)).WithTestTimeout();
        await firstAttempt.DeliverAsync().WithTestTimeout();

        (await _otherStore.GetAllAsync<int>(["key:early", "key:later"])).ShouldBe([null, stored]);
    }

    private Task WaitUntilStoredAsync(string key) =>
        Eventually.BecomesTrueAsync(async () => await _otherStore.GetAsync<int>(key) is not null, $"'{key}' is stored");
}
