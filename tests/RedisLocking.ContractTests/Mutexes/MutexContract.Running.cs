using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Mutexes;

public abstract partial class MutexContract<TFixture>
{
    [Fact]
    public async Task Work_runs_under_the_lock_and_the_lock_is_free_afterwards()
    {
        var mutex = Locks.Mutex("nightly-report");

        await mutex.RunAsync(async (lease, _) =>
        {
            lease.ThrowIfLost();
            (await SeparateAsyncFlow.RunAsync(() => mutex.TryAcquireAsync().AsTask())).ShouldBeNull();
        }).WithTestTimeout();

        (await mutex.TryRunAsync((_, _) => Task.CompletedTask).WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Work_does_not_run_while_another_caller_holds_the_lock()
    {
        await using var holder = await Locks.Mutex("nightly-report").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var ran = false;

        await Should.ThrowAsync<LockConflictException>(() => OtherLocks.Mutex("nightly-report").RunAsync(Work).WithTestTimeout());
        (await OtherLocks.Mutex("nightly-report").TryRunAsync(Work).WithTestTimeout()).ShouldBeFalse();

        ran.ShouldBeFalse();

        Task Work(ILockLease lease, CancellationToken cancellationToken)
        {
            ran = true;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task RunAsync_with_a_wait_runs_the_work_after_the_lock_is_released()
    {
        var ran = false;
        var holder = await Locks.Mutex("nightly-report").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var running = Locks.Mutex("nightly-report").RunAsync(LongWait, (_, _) =>
        {
            ran = true;
            return Task.CompletedTask;
        });
        ran.ShouldBeFalse();

        await holder.DisposeAsync();
        await running.WithTestTimeout();

        ran.ShouldBeTrue();
    }

    [TimedFact]
    public async Task RunAsync_overloads_return_the_result_and_honor_the_wait()
    {
        var mutex = Locks.Mutex("nightly-report");
        var otherMutex = OtherLocks.Mutex("nightly-report");
        (await mutex.RunAsync((_, _) => Task.FromResult(42)).WithTestTimeout()).ShouldBe(42);

        // While the lock is held, a call without a wait throws, and a call whose wait elapses returns false.
        var holder = await mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Should.ThrowAsync<LockConflictException>(() => otherMutex.RunAsync((_, _) => Task.FromResult(42)).WithTestTimeout());
        var shortAttempt = otherMutex.TryRunAsync(ShortWait, (_, _) => Task.CompletedTask);
        await Provider.PassAsync(ShortWait);
        (await shortAttempt.WithTestTimeout()).ShouldBeFalse();

        // Calls that are still waiting run after the release.
        var waitingRun = otherMutex.RunAsync(LongWait, (_, _) => Task.FromResult("done"));
        var waitingAttempt = otherMutex.TryRunAsync(LongWait, (_, _) => Task.CompletedTask);
        await holder.DisposeAsync();

        (await waitingRun.WithTestTimeout()).ShouldBe("done");
        (await waitingAttempt.WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Exception_from_the_work_reaches_the_caller_and_the_lock_is_released()
    {
        var mutex = Locks.Mutex("nightly-report");

        var thrown = await Should.ThrowAsync<InvalidDataException>(
            () => mutex.RunAsync((_, _) => throw new InvalidDataException("The work failed.")).WithTestTimeout());

        thrown.Message.ShouldBe("The work failed.");
        await using var lease = await mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [TimedFact]
    public async Task Work_is_canceled_when_its_lease_is_lost()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = Locks.Mutex("nightly-report", new LeaseOptions { MaxHold = MaxHold }).RunAsync(async (_, cancellationToken) =>
        {
            started.SetResult();
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
        });
        await started.Task.WithTestTimeout();

        await Provider.PassAsync(MaxHold);

        var loss = await Should.ThrowAsync<LockLostException>(() => running.WithTestTimeout());
        loss.Name.ShouldBe(new LockName("nightly-report"));
        loss.InnerException.ShouldBeAssignableTo<OperationCanceledException>();
    }

    [TimedFact]
    public async Task RunAsync_throws_when_the_work_completes_after_its_lease_was_lost()
    {
        var running = Locks.Mutex("nightly-report", new LeaseOptions { MaxHold = MaxHold }).RunAsync(async (lease, _) =>
        {
            await Provider.PassAsync(MaxHold);
            await lease.Lost.WaitForCancellationAsync();
        });

        await Should.ThrowAsync<LockLostException>(() => running.WithTestTimeout());
    }

    [Fact]
    public async Task Caller_cancellation_reaches_the_work_and_is_not_reported_as_a_loss()
    {
        using var cancellation = new CancellationTokenSource();
        var mutex = Locks.Mutex("nightly-report");

        await Should.ThrowAsync<OperationCanceledException>(() => mutex.RunAsync(
            async (_, cancellationToken) =>
            {
                await cancellation.CancelAsync();
                cancellationToken.ThrowIfCancellationRequested();
            },
            cancellation.Token).WithTestTimeout());

        await using var lease = await mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }
}
