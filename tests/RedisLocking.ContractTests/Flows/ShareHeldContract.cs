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
        var competitor = OtherLocks.ConflictingLock(kind, "order:42");
        List<FencingToken> tokens = [];

        await order.RunAsync(async (outer, ct) =>
        {
            (await order.TryRunAsync((inner, innerCt) => order.RunAsync(RecordAsync, innerCt), ct)).ShouldBeTrue();
            await using (var acquired = await order.AcquireAsync(TimeSpan.Zero, ct))
                await RecordAsync(acquired, ct);

            tokens.ShouldBe([outer.FencingToken, outer.FencingToken]);
            outer.ThrowIfLost();
            (await SeparateAsyncFlow.RunAsync(() => competitor.TryAcquireAsync().AsTask())).ShouldBeNull();
        }).WithTestTimeout();

        await using var next = await competitor.AcquireAsync(LongWait).WithTestTimeout();

        Task RecordAsync(ILockLease lease, CancellationToken ct)
        {
            tokens.Add(lease.FencingToken);
            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Completed_AllOf_leaves_no_callback_on_the_lease_that_it_shared(bool readsLostBeforeRelease)
    {
        var partition = Locks.Mutex("partition", Shared);
        CancellationToken releasedLeaseLost = default;
        CancellationToken heldLeaseLost = default;

        await partition.RunAsync(async (_, ct) =>
        {
            heldLeaseLost = (await Locks.AllOf(partition, Locks.Mutex("message:1")).AcquireAsync(TimeSpan.Zero, ct)).Lost;
            var both = await Locks.AllOf(partition, Locks.Mutex("message:2")).AcquireAsync(TimeSpan.Zero, ct);
            if (readsLostBeforeRelease)
            {
                releasedLeaseLost = both.Lost;
            }
            else
            {
                await both.DisposeAsync();
                releasedLeaseLost = both.Lost;
            }

            // In the second case, the lease is already released and this call has no effect.
            await both.DisposeAsync();
        }).WithTestTimeout();

        // Callbacks run in reverse order of registration, so a callback that the released lease leaked runs before that of the held lease.
        await heldLeaseLost.WaitForCancellationAsync();
        releasedLeaseLost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Lease_of_another_flow_is_not_shared()
    {
        var entered = new TaskCompletionSource();
        var done = new TaskCompletionSource();
        var holding = Locks.Mutex("order:42", Shared).RunAsync((_, _) =>
        {
            entered.SetResult();
            return done.Task;
        });
        await entered.Task.WithTestTimeout();

        (await Locks.Mutex("order:42", Shared).TryRunAsync(DoNothingAsync).WithTestTimeout()).ShouldBeFalse();

        done.SetResult();
        await holding.WithTestTimeout();
    }

    [Fact]
    public async Task Call_without_ShareHeld_is_rejected_even_inside_a_call_that_shares()
    {
        var sharing = Locks.AllOf(Locks.Mutex("a", Shared), Locks.Mutex("b", Shared));

        await Should.ThrowAsync<LockHeldByFlowException>(
            () => Locks.Mutex("a").RunAsync((_, ct) => sharing.RunAsync(RunWithoutSharingAsync, ct)).WithTestTimeout());

        Task RunWithoutSharingAsync(ILockLease lease, CancellationToken ct) => Locks.Mutex("a").RunAsync(DoNothingAsync, ct);
    }

    [Fact]
    public async Task The_lease_of_another_provider_is_not_shared()
    {
        await using var otherStore = CreateIsolatedProvider();
        await otherStore.ConnectAsync();

        await otherStore.Locks.Mutex("order:42").RunAsync(async (outer, ct) =>
        {
            var innerLeaseId = await Locks.Mutex("order:42", Shared).RunAsync(GetLeaseIdAsync, ct);
            innerLeaseId.ShouldNotBe(outer.LeaseId);
        }).WithTestTimeout();
    }

    [Fact]
    public async Task AllOf_shares_the_held_locks_and_acquires_the_others()
    {
        var both = Locks.AllOf(Locks.Mutex("b", Shared), Locks.Mutex("a", Shared));

        await Locks.Mutex("a").RunAsync(async (outer, ct) =>
        {
            await both.RunAsync(
                async (inner, innerCt) =>
                {
                    inner.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
                    (await Locks.Mutex("a", Shared).RunAsync(GetLeaseIdAsync, innerCt)).ShouldBe(outer.LeaseId);
                    (await Locks.Mutex("b", Shared).RunAsync(GetLeaseIdAsync, innerCt)).ShouldBe(inner.LeaseId);
                    (await SeparateAsyncFlow.RunAsync(() => OtherLocks.Mutex("b").TryAcquireAsync().AsTask())).ShouldBeNull();
                },
                ct);

            // If another caller holds "b", the call fails without affecting the shared lease of "a".
            await using var competingLease = await SeparateAsyncFlow.RunAsync(() => OtherLocks.Mutex("b").AcquireAsync(LongWait).AsTask());
            (await both.TryRunAsync(DoNothingAsync, ct)).ShouldBeFalse();
            outer.ThrowIfLost();
        }).WithTestTimeout();
    }

    [Fact]
    public async Task Task_that_runs_after_the_outer_call_completes_acquires_the_lock_itself()
    {
        var order = Locks.Mutex("order:42", Shared);
        var outerCallCompleted = new TaskCompletionSource();
        var (outerId, later) = await order.RunAsync((outer, _) => Task.FromResult((outer.LeaseId, AcquireLaterAsync()))).WithTestTimeout();

        outerCallCompleted.SetResult();

        (await later.WithTestTimeout()).ShouldNotBe(outerId);

        async Task<string> AcquireLaterAsync()
        {
            await outerCallCompleted.Task;
            return await order.RunAsync(LongWait, GetLeaseIdAsync);
        }
    }

    [Fact]
    public async Task A_nested_call_that_outlives_the_outer_one_does_not_report_success()
    {
        var order = Locks.Mutex("order:42", Shared);
        var outerCallCompleted = new TaskCompletionSource();
        var nested = await order.RunAsync((_, ct) => Task.FromResult(order.RunAsync((_, _) => outerCallCompleted.Task, ct))).WithTestTimeout();

        outerCallCompleted.SetResult();

        (await Should.ThrowAsync<LockLostException>(() => nested.WithTestTimeout())).Message.ShouldContain("was released");
    }

    [Fact]
    public async Task A_shared_lease_is_lost_when_the_outer_call_releases()
    {
        var order = Locks.Mutex("order:42", Shared);

        var (shared, lost) = await order.RunAsync(async (_, ct) =>
        {
            var lease = await order.AcquireAsync(TimeSpan.Zero, ct);
            lease.Lost.IsCancellationRequested.ShouldBeFalse();
            return (lease, lease.Lost);
        }).WithTestTimeout();

        await lost.WaitForCancellationAsync();
        (await shared.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task Outer_lease_without_the_requested_MinHold_is_not_shared()
    {
        var throttled = Locks.Mutex("order:42", Shared with { MinHold = TimeSpan.FromMinutes(1) });

        var exception = await Should.ThrowAsync<LockHeldByFlowException>(
            () => Locks.Mutex("order:42").RunAsync((_, ct) => throttled.RunAsync(DoNothingAsync, ct)).WithTestTimeout());

        exception.Message.ShouldContain("MinHold of 00:01:00");

        // An outer lease that has the same MinHold is shared.
        await throttled.RunAsync(LongWait, (_, ct) => throttled.RunAsync(DoNothingAsync, ct)).WithTestTimeout();
    }

    private static Task DoNothingAsync(ILockLease lease, CancellationToken ct) => Task.CompletedTask;

    private static Task<string> GetLeaseIdAsync(ILockLease lease, CancellationToken ct) => Task.FromResult(lease.LeaseId);
}
