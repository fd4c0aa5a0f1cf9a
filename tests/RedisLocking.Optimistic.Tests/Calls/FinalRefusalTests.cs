using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Verifies that a delayed call has no effect after its retry was rejected, even if the reason for the rejection no longer applies.</summary>
[Tier.System]
public sealed class FinalRefusalTests : DedicatedRedisTestBase
{
    private TcpProxy _network = null!;
    private RedisVersionedStore _store = null!;
    private RedisVersionedStore _elsewhere = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _store = DisposeAfterTest(
            new RedisVersionedStore(new RedisStoreOptions { ConnectionString = _network.Endpoint, OperationDeadline = TimeSpan.FromSeconds(30) }));
        _elsewhere = DisposeAfterTest(
            new RedisVersionedStore(new RedisStoreOptions { ConnectionString = Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) }));
        await _store.PutAsync("seat:7", "bob").WithPatience();
    }

    public override async ValueTask DisposeAsync()
    {
        _network.PassReplies();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task A_put_that_was_refused_is_not_made_by_its_late_copy()
    {
        var first = _network.DetainNextRequestContaining("seat:7");
        await Should.ThrowAsync<VersionConflictException>(() => _store.PutAsync("seat:7", "ann", Expected.Absent).WithPatience());
        await _elsewhere.DeleteAsync("seat:7");

        await first.DeliverAsync().WithPatience();

        (await _elsewhere.GetAsync<string>("seat:7")).ShouldBeNull();
    }

    [Fact]
    public async Task A_delete_that_found_nothing_does_not_delete_a_later_entry()
    {
        var first = _network.DetainNextRequestContaining("seat:8");
        await _store.DeleteAsync("seat:8").WithPatience();
        var later = await _elsewhere.PutAsync("seat:8", "ann");

        await first.DeliverAsync().WithPatience();

        (await _elsewhere.GetAsync<string>("seat:8")).ShouldBe(later);
    }

    [Fact]
    public async Task A_transaction_that_failed_with_an_error_is_not_made_by_its_late_copy()
    {
        var first = _network.DetainNextRequestContaining("seat:7");
        await Should.ThrowAsync<InvalidOperationException>(
            () => _store.Txn().If(Compare.Value("seat:7").Greater(3)).Then(Op.Put("a", 1)).CommitAsync().WithPatience());
        await _elsewhere.PutAsync("seat:7", 4);

        await first.DeliverAsync().WithPatience();

        (await _elsewhere.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Numbers_that_were_not_taken_back_are_not_given_out_again()
    {
        var ours = _store.Sequence("invoice");
        var theirs = _elsewhere.Sequence("invoice");
        var one = await ours.NextAsync();
        var two = await theirs.NextAsync();
        var first = _network.DetainNextRequestContaining("{invoice}");
        (await ours.TryReturnAsync(one).WithPatience()).ShouldBeFalse();
        (await theirs.TryReturnAsync(two)).ShouldBeTrue();

        await first.DeliverAsync().WithPatience();

        (await theirs.PeekAsync()).ShouldBe(2);
    }

    [Fact]
    public async Task A_compaction_that_found_no_history_leaves_a_later_one_whole()
    {
        var first = _network.DetainNextRequestContaining("compact");
        await Should.ThrowAsync<InvalidOperationException>(() => _store.History.CompactAsync(StoreLimits.MaxNumber).AsTask().WithPatience());
        await _elsewhere.History.EnableAsync(new HistoryLimits());
        var kept = await _elsewhere.PutAsync("a", 1);
        await _elsewhere.PutAsync("a", 2);

        await first.DeliverAsync().WithPatience();

        (await _elsewhere.GetAsOfAsync<int>("a", kept.ModifyRevision)).ShouldBe(kept);
    }

    [Fact]
    public async Task A_full_server_still_reports_a_conflict_and_an_error_after_a_lost_copy_leaves_the_outcome_unknown()
    {
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");

        await Should.ThrowAsync<VersionConflictException>(() => _elsewhere.PutAsync("seat:7", "ann", Expected.Absent).WithPatience());
        _network.DetainNextRequestContaining("seat:8");
        (await Should.ThrowAsync<StoreUnavailableException>(() => _store.PutAsync("seat:8", "ann").WithPatience())).MayHaveHappened.ShouldBeTrue();
    }
}
