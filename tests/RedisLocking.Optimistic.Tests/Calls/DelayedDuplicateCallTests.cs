using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Verifies that a delayed call has no effect after its retry was rejected, even if the reason for the rejection no longer applies.</summary>
[Tier.System]
public sealed class DelayedDuplicateCallTests : DedicatedRedisTestBase
{
    private TcpProxy _network = null!;
    private RedisVersionedStore _store = null!;
    private RedisVersionedStore _otherStore = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _store = DisposeAfterTest(
            new RedisVersionedStore(new RedisStoreOptions { ConnectionString = _network.Endpoint, OperationDeadline = TimeSpan.FromSeconds(30) }));
        _otherStore = DisposeAfterTest(
            new RedisVersionedStore(new RedisStoreOptions { ConnectionString = Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) }));
        await _store.PutAsync("seat:7", "bob").WithTestTimeout();
    }

    public override async ValueTask DisposeAsync()
    {
        _network.PassReplies();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Delayed_duplicate_of_a_rejected_put_has_no_effect()
    {
        var delayedRequest = _network.DetainNextRequestContaining("seat:7");
        await Should.ThrowAsync<VersionConflictException>(() => _store.PutAsync("seat:7", "ann", Expected.Absent).WithTestTimeout());
        await _otherStore.DeleteAsync("seat:7");

        await delayedRequest.DeliverAsync().WithTestTimeout();

        (await _otherStore.GetAsync<string>("seat:7")).ShouldBeNull();
    }

    [Fact]
    public async Task Delayed_duplicate_of_a_delete_that_found_nothing_does_not_delete_a_newer_entry()
    {
        var delayedRequest = _network.DetainNextRequestContaining("seat:8");
        await _store.DeleteAsync("seat:8").WithTestTimeout();
        var later = await _otherStore.PutAsync("seat:8", "ann");

        await delayedRequest.DeliverAsync().WithTestTimeout();

        (await _otherStore.GetAsync<string>("seat:8")).ShouldBe(later);
    }

    [Fact]
    public async Task Delayed_duplicate_of_a_failed_transaction_has_no_effect()
    {
        var delayedRequest = _network.DetainNextRequestContaining("seat:7");
        await Should.ThrowAsync<InvalidOperationException>(
            () => _store.Txn().If(Compare.Value("seat:7").Greater(3)).Then(Op.Put("a", 1)).CommitAsync().WithTestTimeout());
        await _otherStore.PutAsync("seat:7", 4);

        await delayedRequest.DeliverAsync().WithTestTimeout();

        (await _otherStore.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Delayed_duplicate_of_a_failed_return_does_not_reissue_sequence_numbers()
    {
        var sequence = _store.Sequence("invoice");
        var otherSequence = _otherStore.Sequence("invoice");
        var firstRange = await sequence.NextAsync();
        var secondRange = await otherSequence.NextAsync();
        var delayedRequest = _network.DetainNextRequestContaining("{invoice}");
        (await sequence.TryReturnAsync(firstRange).WithTestTimeout()).ShouldBeFalse();
        (await otherSequence.TryReturnAsync(secondRange)).ShouldBeTrue();

        await delayedRequest.DeliverAsync().WithTestTimeout();

        (await otherSequence.PeekAsync()).ShouldBe(2);
    }

    [Fact]
    public async Task Delayed_duplicate_of_a_failed_compaction_does_not_trim_a_newer_history()
    {
        var delayedRequest = _network.DetainNextRequestContaining("compact");
        await Should.ThrowAsync<InvalidOperationException>(() => _store.History.CompactAsync(StoreLimits.MaxNumber).AsTask().WithTestTimeout());
        await _otherStore.History.EnableAsync(new HistoryLimits());
        var kept = await _otherStore.PutAsync("a", 1);
        await _otherStore.PutAsync("a", 2);

        await delayedRequest.DeliverAsync().WithTestTimeout();

        (await _otherStore.GetAsOfAsync<int>("a", kept.ModifyRevision)).ShouldBe(kept);
    }

    [Fact]
    public async Task Full_server_reports_conflicts_and_an_error_after_a_lost_request_has_an_unknown_outcome()
    {
        // Lower the memory limit, so that the server is full and rejects writes.
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");

        await Should.ThrowAsync<VersionConflictException>(() => _otherStore.PutAsync("seat:7", "ann", Expected.Absent).WithTestTimeout());

        // The request is never delivered, but the store can't know that when its retry fails.
        _ = _network.DetainNextRequestContaining("seat:8");
        (await Should.ThrowAsync<StoreUnavailableException>(() => _store.PutAsync("seat:8", "ann").WithTestTimeout())).MayHaveHappened.ShouldBeTrue();
    }
}
