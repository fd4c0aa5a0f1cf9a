using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Elections;

/// <summary>Verifies that the observers of an election share their Redis calls. The clock is frozen, so polling can't compensate for a missed read.</summary>
[Tier.Redis]
public sealed class SharedObservingTests : DedicatedRedisTestBase
{
    private const string LockKey = "locks:{billing}";
    private const string Channel = "locks:wake:leader:" + LockKey;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1.01);

    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new(LogLevel.Warning);
    private TcpProxy _proxy = null!;
    private RedisLockProvider _locks = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _proxy = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _locks = DisposeAfterTest(
            new RedisLockProvider(new RedisLockOptions { ConnectionString = _proxy.Endpoint, OperationDeadline = TestTimeouts.ServerCall }, _time, _log));
        await SetLeaderSilentlyAsync("a");
        await _locks.Election("billing").GetLeaderAsync().WithTestTimeout();
        await _locks.UntilProbesCompleteAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    [Tier.System]
    public async Task A_thousand_observers_make_as_few_Redis_calls_as_one()
    {
        var first = await ObserveAsync("a");
        var callsBefore = _proxy.ScriptCalls;
        var subscriptionsBefore = await CountCallsAsync("subscribe");
        _proxy.HoldReplies();
        var others = Enumerable.Range(0, 999).Select(_ => ObserveAsync("a")).ToList();
        _proxy.PassReplies();
        IAsyncEnumerator<LeadershipChange>[] observers = [first, .. await Task.WhenAll(others)];

        for (var round = 0; round < 6; round++)
        {
            await SetLeaderSilentlyAsync($"{round}");
            if (round % 2 == 0)
                await NotifyAsync();
            else
                _time.Advance(PollInterval);
            (await Task.WhenAll(observers.Select(ReadNextValueAsync))).ShouldAllBe(value => value == $"{round}");
        }

        // Expect one or two reads for the new observers, and one for each round.
        (_proxy.ScriptCalls - callsBefore).ShouldBeInRange(7, 8);
        (await CountCallsAsync("subscribe")).ShouldBe(subscriptionsBefore);
    }

    [Fact]
    [Tier.System]
    public async Task Observer_that_joins_during_a_read_does_not_receive_the_stale_result()
    {
        await using var early = await ObserveAsync("a");
        await HoldReadReplyAsync();
        await SetLeaderSilentlyAsync("b");

        var late = ObserveAsync("b");
        _proxy.PassReplies();

        await using var joined = await late;
        joined.Current.Previous.ShouldBeNull();
        (await ReadNextValueAsync(early)).ShouldBe("b");
    }

    [Fact]
    [Tier.System]
    public async Task Read_error_fails_all_observers_except_one_that_joined_after_the_read_started()
    {
        await using var waiting = await ObserveAsync("a");
        await using var slow = await ObserveAsync("a");
        var next = ReadNextValueAsync(waiting);

        // This is the lease ID of a mutex rather than a leader, so the read fails with a lock kind mismatch.
        await Server.CliAsync("SET", LockKey, "v1/other/1/random/1");
        await HoldReadReplyAsync();
        await Server.CliAsync("DEL", LockKey);

        var late = ObserveAsync(expected: null);
        _proxy.PassReplies();

        await using var joined = await late;
        var waitingFailure = await Should.ThrowAsync<LockUnavailableException>(next);
        var slowFailure = await Should.ThrowAsync<LockUnavailableException>(ReadNextValueAsync(slow));
        waitingFailure.IsOtherKind.ShouldBeTrue();
        slowFailure.IsOtherKind.ShouldBeTrue();
        waitingFailure.ShouldNotBeSameAs(slowFailure);
    }

    [Fact]
    [Tier.System]
    public async Task Observer_that_joins_after_the_last_one_left_during_a_read_receives_changes()
    {
        var leaving = await ObserveAsync("a");
        await HoldReadReplyAsync();
        await leaving.DisposeAsync().AsTask().WithTestTimeout();
        await SetLeaderSilentlyAsync("b");

        var late = ObserveAsync("b");
        _proxy.PassReplies();

        await using var joined = await late;
        await SetLeaderSilentlyAsync("c");
        await NotifyAsync();
        (await ReadNextValueAsync(joined)).ShouldBe("c");
    }

    [Fact]
    public async Task Observer_that_joins_while_the_subscription_is_closing_receives_notifications()
    {
        for (var round = 0; round < 200; round++)
        {
            await using var observer = await ObserveAsync(round == 0 ? "a" : $"{round - 1}");
            await SetLeaderSilentlyAsync($"{round}");
            await NotifyAsync();
            (await ReadNextValueAsync(observer)).ShouldBe($"{round}");
        }
    }

    [Fact]
    public async Task Slow_observer_does_not_delay_others_and_receives_the_latest_state()
    {
        await using var slow = await ObserveAsync("a");
        await using var fast = await ObserveAsync("a");
        foreach (var value in (string[])["b", "c", "d"])
        {
            await SetLeaderSilentlyAsync(value);
            await NotifyAsync();
            (await ReadNextValueAsync(fast)).ShouldBe(value);
        }

        // A read starts only after all observers have received the result of the previous read.
        await using var later = await ObserveAsync("d");

        (await ReadNextValueAsync(slow)).ShouldBe("d");
        slow.Current.Previous!.Value.ShouldBe("a");
    }

    [Fact]
    [NotOnGarnet]
    public async Task A_slow_observer_gets_no_state_from_before_an_outage_until_Redis_confirms_it()
    {
        await using var slow = await ObserveAsync("a");
        await SetLeaderSilentlyAsync("b");
        await using var fast = await ObserveAsync("b");

        // Simulate an outage by denying scripts, so that the next read fails.
        await Server.CliAsync("ACL", "SETUSER", "default", "-evalsha");
        await NotifyAsync();
        await Eventually.BecomesTrueAsync(() => _log.Count("is currently unknown") == 1, "the failed read was logged");

        var next = ReadNextValueAsync(slow);
        next.IsCompleted.ShouldBeFalse();
        await Server.CliAsync("ACL", "SETUSER", "default", "+evalsha");
        await NotifyAsync();

        (await next).ShouldBe("b");
    }

    [Fact]
    [Tier.System]
    public async Task Disposing_the_provider_during_a_read_fails_all_observers()
    {
        await using var waiting = await ObserveAsync("a");
        await using var slow = await ObserveAsync("a");
        await SetLeaderSilentlyAsync("b");
        await NotifyAsync();
        (await ReadNextValueAsync(waiting)).ShouldBe("b");
        await HoldReadReplyAsync();
        Task[] pendingReads = [ReadNextValueAsync(waiting), ObserveAsync("b")];

        _locks.Dispose();

        foreach (var read in pendingReads.Append(ReadNextValueAsync(slow)))
            (await Should.ThrowAsync<LockUnavailableException>(read)).Message.ShouldContain("The provider was closed");
        _proxy.PassReplies();
    }

    [Fact]
    public async Task Canceling_the_first_observer_does_not_affect_the_others_or_retain_its_async_flow()
    {
        using var stop = new CancellationTokenSource();
        var (flowState, wasCanceled) = await Task.Run(async () =>
        {
            // The value can be collected only if nothing retains the execution context of the first observer.
            var local = new AsyncLocal<object> { Value = new() };
            var first = _locks.Election("billing").ObserveAsync(stop.Token).GetAsyncEnumerator();
            await ReadNextValueAsync(first);
            return (new WeakReference(local.Value), IsCanceledAsync(first));
        });
        await using var second = await ObserveAsync("a");

        await stop.CancelAsync();

        (await wasCanceled).ShouldBeTrue();
        await SetLeaderSilentlyAsync("b");
        await NotifyAsync();
        (await ReadNextValueAsync(second)).ShouldBe("b");
        await UntilCollectedAsync(flowState);

        static async Task<bool> IsCanceledAsync(IAsyncEnumerator<LeadershipChange> observer) =>
            await Record.ExceptionAsync(() => ReadNextValueAsync(observer)) is OperationCanceledException;
    }

    [Fact]
    public async Task Resources_are_released_when_the_last_observer_leaves()
    {
        var nameReference = await Task.Run(async () =>
        {
            // Copy the string, because a literal is interned and can't be collected.
            LockName billing = new string("billing");
            await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
            {
                for (var round = 0; round < 50; round++)
                    (await _locks.Election(billing).ObserveAsync().FirstAsync().WithTestTimeout()).Leader!.Value.ShouldBe("a");
            })));
            return new WeakReference(billing);
        });

        // The reader, its timer, and its subscription would each keep the name alive.
        await UntilCollectedAsync(nameReference);
        await Eventually.BecomesTrueAsync(
            async () => (await Server.CliAsync("PUBSUB", "NUMSUB", Channel)).Items[1].Number == 0, "the subscription was removed");
    }

    private static Task UntilCollectedAsync(WeakReference reference) => Eventually.BecomesTrueAsync(
        () =>
        {
            GC.Collect();
            return !reference.IsAlive;
        },
        "the object was collected");

    private static async Task<string?> ReadNextValueAsync(IAsyncEnumerator<LeadershipChange> observer)
    {
        (await observer.MoveNextAsync().WithTestTimeout()).ShouldBeTrue();
        return observer.Current.Leader?.Value;
    }

    // The observer has already joined by the time this method returns its task.
    private async Task<IAsyncEnumerator<LeadershipChange>> ObserveAsync(string? expected)
    {
        var observer = _locks.Election("billing").ObserveAsync().GetAsyncEnumerator();
        (await ReadNextValueAsync(observer)).ShouldBe(expected);
        return observer;
    }

    private async Task SetLeaderSilentlyAsync(string value)
    {
        const string Id = "v1/other/1/random/1e";
        await Server.CliAsync("SET", LockKey, Id);
        await Server.CliAsync("HSET", LockKey + ":leader", "id", Id, "token", "5", "since", "1", "revision", "1", "value", value);
    }

    private Task<RedisReply> NotifyAsync() => Server.CliAsync("PUBLISH", Channel, "v1");

    /// <summary>Completes when Redis has executed a read whose reply the proxy is holding back.</summary>
    private async Task HoldReadReplyAsync()
    {
        // Make one additional call, and include it in the count. Replies arrive in order, so no counted read is still in flight after it.
        var reads = await CountCallsAsync("evalsha") + 1;
        await _locks.Election("other").GetLeaderAsync().WithTestTimeout();
        _proxy.HoldReplies();
        _time.Advance(PollInterval);
        await Eventually.BecomesTrueAsync(async () => await CountCallsAsync("evalsha") > reads, "Redis has executed the read");
    }

    private async Task<int> CountCallsAsync(string command)
    {
        // The relevant line has the form "cmdstat_evalsha:calls=3,usec=120,...".
        var statistics = (await Server.CliAsync("INFO", "commandstats")).Text!;
        var calls = statistics.Split($"cmdstat_{command}:calls=")[1].Split(',')[0];
        return int.Parse(calls, provider: null);
    }
}
