using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Verifies that a change is applied once and returns its result when the connection is closed before the reply arrives.</summary>
[Tier.System]
public sealed class LostReplyTests : DedicatedRedisTestBase
{
    private TcpProxy _network = null!;
    private RedisVersionedStore _store = null!;
    private RedisVersionedStore _otherStore = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _store = DisposeAfterTest(new RedisVersionedStore(CreateOptions(_network.Endpoint)));
        _otherStore = DisposeAfterTest(new RedisVersionedStore(CreateOptions(Server.ConnectionString)));

        // Connect both stores before a test disrupts the network.
        await _store.PutAsync("connect", 1);
        await _otherStore.PutAsync("connect", 2);
    }

    [Fact]
    public async Task Put_with_a_lost_reply_is_applied_once_and_does_not_conflict_with_itself()
    {
        var before = await _store.PutAsync("a", 1);
        var disconnected = _network.CutAfterNextRequestContaining("\"marked\"");

        var after = await _store.PutAsync("a", "marked", before.Version).WithTestTimeout();

        await disconnected.WithTestTimeout();
        after.Version.ShouldBe(before.Version + 1);
        (await _otherStore.GetAsync<string>("a")).ShouldBe(after);
    }

    [Fact]
    public async Task Retried_disable_does_not_remove_a_history_that_another_process_enabled()
    {
        await _otherStore.History.EnableAsync(new HistoryLimits());

        // Delay the retry until the other store has enabled the history again.
        await _network.RefuseConnectionsAsync();

        // "off" is the script argument that disables the history.
        var disconnected = _network.CutAfterNextRequestContaining("off");

        var disabling = _store.History.DisableAsync().AsTask();
        await disconnected.WithTestTimeout();
        await _otherStore.History.EnableAsync(new HistoryLimits());
        var kept = await _otherStore.PutAsync("a", 1);
        await _otherStore.PutAsync("a", 2);
        _network.AcceptConnections();
        await disabling.WithTestTimeout();

        (await _otherStore.GetAsOfAsync<int>("a", kept.ModifyRevision)).ShouldBe(kept);
    }

    // The entry no longer shows whether the first attempt succeeded, so the retry relies on the call record.
    [Fact]
    public async Task Put_with_a_lost_reply_succeeds_even_if_another_caller_has_written_since()
    {
        await _store.PutAsync("a", 0);

        // Delay the retry until the other caller has written.
        await _network.RefuseConnectionsAsync();
        var disconnected = _network.CutAfterNextRequestContaining("\"marked\"");

        var putting = _store.PutAsync("a", "marked").AsTask();
        await disconnected.WithTestTimeout();
        var mine = (await _otherStore.GetAsync<string>("a"))!;
        mine.Value.ShouldBe("marked");
        await _otherStore.PutAsync("a", "theirs", mine.Version);
        _network.AcceptConnections();

        (await putting.WithTestTimeout()).Version.ShouldBe(mine.Version);
        (await _otherStore.GetAsync<string>("a"))!.Value.ShouldBe("theirs");
    }

    [Fact]
    public async Task Transaction_body_is_not_rerun_when_its_commit_reply_is_lost()
    {
        await _store.PutAsync("a", 1);
        var attempts = 0;
        var disconnected = _network.CutAfterNextRequestContaining("\"marked\"");

        await _store.RunAsync(async tx =>
        {
            attempts++;
            tx.Put("a", await tx.GetAsync<int>("a") + 1);
            tx.Put("b", "marked");
        }).WithTestTimeout();

        await disconnected.WithTestTimeout();
        attempts.ShouldBe(1);
        (await _otherStore.GetAsync<int>("a"))!.Value.ShouldBe(2);
    }

    // The reply is stored with the change, regardless of the nesting depth.
    [Fact]
    public async Task All_results_of_a_nested_transaction_are_replayed_from_its_call_record()
    {
        await _store.PutAsync("a", "first");
        var read = Op.Get<string>("a");
        var missing = Op.Get<string>("nothing");
        var deleted = Op.Delete("a");
        var deepest = Op.Txn([], [read, missing, deleted]);
        for (var level = 2; level < StoreLimits.MaxDepth; level++)
            deepest = Op.Txn([Compare.Exists("a")], [deepest], []);
        var put = Op.Put("b", "marked");
        var disconnected = _network.CutAfterNextRequestContaining("\"marked\"");

        var result = await _store.Txn().Then(put, deepest).CommitAsync().WithTestTimeout();

        await disconnected.WithTestTimeout();
        result.Of(read)!.Value.ShouldBe("first");
        result.Of(missing).ShouldBeNull();
        result.Of(deleted).ShouldBeTrue();
        result.Of(put).ShouldBe(await _otherStore.GetAsync<string>("b"));
    }

    [Fact]
    public async Task Sequence_numbers_are_allocated_once_when_the_reply_is_lost()
    {
        var sequence = _store.Sequence("marked-sequence");
        var disconnected = _network.CutAfterNextRequestContaining("marked-sequence");

        (await sequence.NextAsync(5).WithTestTimeout()).First.ShouldBe(1);
        await disconnected.WithTestTimeout();
        (await _otherStore.Sequence("marked-sequence").PeekAsync()).ShouldBe(6);
    }

    // A network can deliver a packet long after its connection was closed.
    [Fact]
    public async Task Delayed_duplicate_of_a_completed_call_has_no_effect()
    {
        await _store.PutAsync("a", 1);
        var detained = _network.DetainNextRequestContaining("\"marked\"");

        var putting = _store.PutAsync("a", "marked").AsTask();
        await detained.Caught.WithTestTimeout();
        var first = await putting.WithTestTimeout();
        await _store.PutAsync("a", "later", first.Version);
        await detained.DeliverAsync().WithTestTimeout();

        (await _otherStore.GetAsync<string>("a"))!.Value.ShouldBe("later");
    }

    [Fact]
    public async Task Exception_distinguishes_an_unresponsive_store_from_an_unreachable_store()
    {
        await using var shortDeadlineStore = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = _network.Endpoint,
            OperationDeadline = TimeSpan.FromSeconds(1),
        });
        await Eventually.BecomesTrueAsync(
            async () => await Record.ExceptionAsync(async () => await shortDeadlineStore.GetAsync<int>("a")) is null,
            "the store is connected");
        _network.HoldReplies();
        var exception = await Should.ThrowAsync<StoreUnavailableException>(async () => await shortDeadlineStore.PutAsync("a", 1));
        exception.MayHaveHappened.ShouldBeTrue();
        exception.Key.ShouldBe("a");
        exception.Message.ShouldContain("It is unknown whether");
        (await Should.ThrowAsync<StoreUnavailableException>(async () => await shortDeadlineStore.GetAsync<int>("a"))).MayHaveHappened.ShouldBeFalse();
        _network.PassReplies();

        await using var unreachableStore = new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = "127.0.0.1:1,abortConnect=false,connectTimeout=200",
            OperationDeadline = TimeSpan.FromSeconds(1),
        });
        (await Should.ThrowAsync<StoreUnavailableException>(async () => await unreachableStore.PutAsync("a", 1))).MayHaveHappened.ShouldBeFalse();
    }

    [Fact]
    public async Task Balances_remain_correct_while_connections_are_repeatedly_dropped()
    {
        const int workers = 6;
        const int rounds = 40;
        await _otherStore.PutAsync("a", 1000);
        await _otherStore.PutAsync("b", 1000);
        var moved = 0;
        using var done = new CancellationTokenSource();
        var dropping = DropConnectionsAsync(() => Volatile.Read(ref moved), done.Token);

        await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => Task.Run(async () =>
        {
            for (var round = 0; round < rounds; round++)
            {
                await _store.RunAsync(MoveOneAsync, new StmOptions { MaxAttempts = 10_000 });
                Interlocked.Increment(ref moved);
            }
        }))).WithTestTimeout();
        await done.CancelAsync();
        await dropping;

        (await _otherStore.GetAllAsync<int>(["a", "b"])).Select(entry => entry!.Value).ShouldBe([1000 - (workers * rounds), 1000 + (workers * rounds)]);

        static async Task MoveOneAsync(StmTransaction tx)
        {
            tx.Put("a", await tx.GetAsync<int>("a") - 1);
            tx.Put("b", await tx.GetAsync<int>("b") + 1);
        }
    }

    // Drops connections based on progress, about 20 times in total, because the time to reconnect depends on the machine.
    private async Task DropConnectionsAsync(Func<int> getMoveCount, CancellationToken stop)
    {
        const int movesPerDrop = 12;
        var movesAtLastDrop = getMoveCount();
        while (!stop.IsCancellationRequested)
        {
            if (getMoveCount() - movesAtLastDrop >= movesPerDrop)
            {
                movesAtLastDrop = getMoveCount();
                _network.DropConnections();
            }

            await Task.Delay(1, CancellationToken.None);
        }
    }

    private static RedisStoreOptions CreateOptions(string endpoint) => new() { ConnectionString = endpoint, OperationDeadline = TimeSpan.FromSeconds(30) };
}
