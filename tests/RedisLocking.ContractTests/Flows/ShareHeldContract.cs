using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Flows;

/// <summary>Verifies that with ShareHeld, a nested call runs under its caller's lease.</summary>
public abstract class ShareHeldContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly LeaseOptions Shared = new() { ShareHeld = true };

    [Theory]
    [OfferedKinds]
    public async Task Nested_calls_run_under_the_outer_lease_which_only_the_outer_call_releases(HeldAs kind)
    {
        var order = Locks.Lock(kind, "order:42", Shared);
        var rival = OtherLocks.Rival(kind, "order:42");
        List<FencingToken> tokens = [];

        await order.RunAsync(async (outer, stop) =>
        {
            (await order.TryRunAsync((inner, stopInner) => order.RunAsync(RecordAsync, stopInner), stop)).ShouldBeTrue();
            await using (var acquired = await order.AcquireAsync(TimeSpan.Zero, stop))
                await RecordAsync(acquired, stop);

            tokens.ShouldBe([outer.FencingToken, outer.FencingToken]);
            outer.ThrowIfLost();
            (await OutsideOfTheFlow.RunAsync(() => rival.TryAcquireAsync().AsTask())).ShouldBeNull();
        }).WithPatience();

        await using var next = await rival.AcquireAsync(LongWait).WithPatience();

        Task RecordAsync(ILockLease lease, CancellationToken stop)
        {
            tokens.Add(lease.FencingToken);
            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_finished_AllOf_leaves_no_callback_on_the_lease_that_it_has_shared(bool readsLostBeforeRelease)
    {
        var partition = Locks.Mutex("partition", Shared);
        CancellationToken finished = default, unfinished = default;

        await partition.RunAsync(async (_, stop) =>
        {
            unfinished = (await Locks.AllOf(partition, Locks.Mutex("message:1")).AcquireAsync(TimeSpan.Zero, stop)).Lost;
            var both = await Locks.AllOf(partition, Locks.Mutex("message:2")).AcquireAsync(TimeSpan.Zero, stop);
            if (!readsLostBeforeRelease)
                await both.DisposeAsync();
            finished = both.Lost;
            await both.DisposeAsync();
        }).WithPatience();

        // Callbacks run in reverse order of registration, so a leaked callback would have run by then.
        await unfinished.CancelledAsync();
        finished.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task The_holder_of_another_flow_is_not_shared()
    {
        var entered = new TaskCompletionSource();
        var done = new TaskCompletionSource();
        var holding = Locks.Mutex("order:42", Shared).RunAsync((_, _) =>
        {
            entered.SetResult();
            return done.Task;
        });
        await entered.Task.WithPatience();

        (await Locks.Mutex("order:42", Shared).TryRunAsync(NothingAsync).WithPatience()).ShouldBeFalse();

        done.SetResult();
        await holding.WithPatience();
    }

    [Fact]
    public async Task A_call_without_the_option_is_refused_also_inside_one_that_shares()
    {
        var sharing = Locks.AllOf(Locks.Mutex("a", Shared), Locks.Mutex("b", Shared));

        await Should.ThrowAsync<LockHeldByFlowException>(() =>
            Locks.Mutex("a")
                .RunAsync((_, stop) => sharing.RunAsync((_, stopInner) => Locks.Mutex("a").RunAsync(NothingAsync, stopInner), stop)).WithPatience());
    }

    [Fact]
    public async Task The_lease_of_another_provider_is_not_shared()
    {
        await using var stranger = CreateStranger();
        await stranger.ConnectAsync();

        await stranger.Locks.Mutex("order:42").RunAsync(async (outer, stop) =>
            (await Locks.Mutex("order:42", Shared).RunAsync(IdOfAsync, stop)).ShouldNotBe(outer.LeaseId)).WithPatience();
    }

    [Fact]
    public async Task Of_several_locks_it_shares_the_held_ones_and_takes_the_others()
    {
        var both = Locks.AllOf(Locks.Mutex("b", Shared), Locks.Mutex("a", Shared));

        await Locks.Mutex("a").RunAsync(async (outer, stop) =>
        {
            await both.RunAsync(
                async (inner, stopInner) =>
                {
                    inner.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
                    (await Locks.Mutex("a", Shared).RunAsync(IdOfAsync, stopInner)).ShouldBe(outer.LeaseId);
                    (await Locks.Mutex("b", Shared).RunAsync(IdOfAsync, stopInner)).ShouldBe(inner.LeaseId);
                    (await OutsideOfTheFlow.RunAsync(() => OtherLocks.Mutex("b").TryAcquireAsync().AsTask())).ShouldBeNull();
                },
                stop);

            await using var taken = await OutsideOfTheFlow.RunAsync(() => OtherLocks.Mutex("b").AcquireAsync(LongWait).AsTask());
            (await both.TryRunAsync(NothingAsync, stop)).ShouldBeFalse();
            outer.ThrowIfLost();
        }).WithPatience();
    }

    [Fact]
    public async Task A_task_that_asks_after_the_outer_call_has_ended_takes_the_lock_itself()
    {
        var order = Locks.Mutex("order:42", Shared);
        var ended = new TaskCompletionSource();
        var (outerId, later) = await order.RunAsync((outer, _) => Task.FromResult((outer.LeaseId, AskLaterAsync()))).WithPatience();

        ended.SetResult();

        (await later.WithPatience()).ShouldNotBe(outerId);

        async Task<string> AskLaterAsync()
        {
            await ended.Task;
            return await order.RunAsync(LongWait, IdOfAsync);
        }
    }

    [Fact]
    public async Task A_nested_call_that_outlives_the_outer_one_does_not_report_success()
    {
        var order = Locks.Mutex("order:42", Shared);
        var ended = new TaskCompletionSource();
        var nested = await order.RunAsync((_, stop) => Task.FromResult(order.RunAsync((_, _) => ended.Task, stop))).WithPatience();

        ended.SetResult();

        (await Should.ThrowAsync<LockLostException>(() => nested.WithPatience())).Message.ShouldContain("was released");
    }

    [Fact]
    public async Task A_shared_lease_is_lost_when_the_outer_call_releases()
    {
        var order = Locks.Mutex("order:42", Shared);

        var (shared, lost) = await order.RunAsync(async (_, stop) =>
        {
            var lease = await order.AcquireAsync(TimeSpan.Zero, stop);
            lease.Lost.IsCancellationRequested.ShouldBeFalse();
            return (lease, lease.Lost);
        }).WithPatience();

        await lost.CancelledAsync();
        (await shared.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task An_outer_lease_that_would_free_the_lock_before_the_MinHold_is_not_shared()
    {
        var throttled = Locks.Mutex("order:42", Shared with { MinHold = TimeSpan.FromMinutes(1) });

        var refused = await Should.ThrowAsync<LockHeldByFlowException>(
            () => Locks.Mutex("order:42").RunAsync((_, stop) => throttled.RunAsync(NothingAsync, stop)).WithPatience());

        refused.Message.ShouldContain("MinHold of 00:01:00");
        await throttled.RunAsync(LongWait, (_, stop) => throttled.RunAsync(NothingAsync, stop)).WithPatience();
    }

    private static Task NothingAsync(ILockLease lease, CancellationToken stop) => Task.CompletedTask;

    private static Task<string> IdOfAsync(ILockLease lease, CancellationToken stop) => Task.FromResult(lease.LeaseId);
}
