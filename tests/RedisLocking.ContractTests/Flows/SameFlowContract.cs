using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Flows;

/// <summary>
/// Verifies that locks aren't reentrant. An async flow that requests a mutex, read lock or write lock that it runs under gets an exception instead
/// of waiting for itself.
/// </summary>
public abstract class SameFlowContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Theory]
    [InlineData(HeldAs.Mutex, HeldAs.Mutex)]
    [InlineData(HeldAs.Reader, HeldAs.Reader)]
    [InlineData(HeldAs.Reader, HeldAs.Writer)]
    [InlineData(HeldAs.Writer, HeldAs.Reader)]
    [InlineData(HeldAs.Writer, HeldAs.Writer)]
    public Task Flow_that_requests_the_lock_it_runs_under_gets_an_exception_with_the_lock_name(HeldAs held, HeldAs requested) =>
        Locks.Lock(held, "order:42").RunAsync(async (lease, ct) =>
        {
            foreach (var wait in new[] { TimeSpan.Zero, Timeout.InfiniteTimeSpan })
            {
                await ShouldBeRejectedAsync(() => Locks.Lock(requested, "order:42").TryAcquireAsync(wait, ct).WithTestTimeout());
                await ShouldBeRejectedAsync(() => Locks.Lock(requested, "order:42").AcquireAsync(wait, ct).WithTestTimeout());
            }

            await ShouldBeRejectedAsync(() => Locks.Lock(requested, "order:42").RunAsync((_, _) => Task.CompletedTask, ct));
            lease.ThrowIfLost();
        }).WithTestTimeout();

    [Fact]
    public Task Task_started_by_the_flow_cannot_request_the_lock_of_the_flow()
    {
        return Locks.Mutex("order:42").RunAsync((_, ct) => Task.Run(() => RequestAgainAsync(ct), ct)).WithTestTimeout();

        Task RequestAgainAsync(CancellationToken ct) =>
            ShouldBeRejectedAsync(() => Locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan, ct).WithTestTimeout());
    }

    [Fact]
    public Task Nested_flow_cannot_request_an_outer_lock()
    {
        return Locks.Mutex("order:42").RunAsync((_, ct) => Locks.Mutex("stock:7").RunAsync((_, _) => RequestOuterLockAsync(ct), ct)).WithTestTimeout();

        Task RequestOuterLockAsync(CancellationToken ct) => ShouldBeRejectedAsync(() => Locks.Mutex("order:42").AcquireAsync(LongWait, ct).WithTestTimeout());
    }

    [Fact]
    public async Task Reentrant_request_is_rejected_when_either_call_uses_AllOf()
    {
        await Locks.AllOf("stock:7", "order:42")
            .RunAsync((_, ct) => ShouldBeRejectedAsync(() => Locks.Mutex("order:42").AcquireAsync(LongWait, ct).WithTestTimeout()))
            .WithTestTimeout();
        await Locks.Mutex("order:42")
            .RunAsync((_, ct) => ShouldBeRejectedAsync(() => Locks.AllOf("stock:7", "order:42").AcquireAsync(LongWait, ct).WithTestTimeout()))
            .WithTestTimeout();

        await using var free = await Locks.AllOf("stock:7", "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public Task Flow_can_acquire_another_lock_and_another_permit_of_its_semaphore() =>
        Locks.Semaphore("smtp", 2).RunAsync(async (_, ct) =>
        {
            await using var permit = await Locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero, ct).WithTestTimeout();
            await using var other = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero, ct).WithTestTimeout();
        }).WithTestTimeout();

    [Fact]
    public async Task Flow_can_reacquire_a_lock_that_it_released()
    {
        var lease = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var flow = new LockLeaseAccessor().Enter(lease);
        await ShouldBeRejectedAsync(() => Locks.Mutex("order:42").AcquireAsync(LongWait).WithTestTimeout());

        await lease.DisposeAsync();

        await using var again = await Locks.Mutex("order:42").AcquireAsync(LongWait).WithTestTimeout();
    }

    [Fact]
    public Task Another_flow_gets_a_normal_conflict() =>
        Locks.Mutex("order:42").RunAsync(async (_, ct) =>
        {
            var lease = await SeparateAsyncFlow.RunAsync(() => Locks.Mutex("order:42").TryAcquireAsync(ct).AsTask()).WithTestTimeout();
            lease.ShouldBeNull();
        }).WithTestTimeout();

    [Fact]
    public async Task Flow_can_acquire_a_lock_with_the_same_name_from_another_provider()
    {
        using var otherProvider = new InMemoryLockProvider();
        await Locks.Mutex("order:42").RunAsync(async (_, ct) =>
        {
            await using var lease = await otherProvider.Mutex("order:42").AcquireAsync(TimeSpan.Zero, ct).WithTestTimeout();
        }).WithTestTimeout();
    }

    [Fact]
    public async Task Background_task_can_acquire_the_lock_after_its_parent_flow_has_released_it()
    {
        var parentCompleted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var backgroundTask = Task.CompletedTask;
        await Locks.Mutex("order:42").RunAsync((_, _) =>
        {
            backgroundTask = AcquireLaterAsync();
            return Task.CompletedTask;
        }).WithTestTimeout();

        parentCompleted.SetResult();
        await backgroundTask.WithTestTimeout();

        async Task AcquireLaterAsync()
        {
            await parentCompleted.Task;
            await using var lease = await Locks.Mutex("order:42").AcquireAsync(LongWait);
        }
    }

    [Fact]
    public Task Accessor_returns_the_lease_of_the_running_work() =>
        Locks.AllOf("stock:7", "order:42").RunAsync((lease, _) =>
        {
            var accessor = new LockLeaseAccessor();
            accessor.Lease.ShouldBeSameAs(lease);
            accessor.Find("order:42").ShouldBeSameAs(lease.Parts[1]);
            return Task.CompletedTask;
        }).WithTestTimeout();

    private static async Task ShouldBeRejectedAsync(Func<Task> request)
    {
        var exception = await Should.ThrowAsync<LockHeldByFlowException>(request);

        exception.Name.ShouldBe(new LockName("order:42"));
        exception.Message.ShouldStartWith("Lock 'order:42' is already held by this async flow, which would wait for itself.");
    }
}
