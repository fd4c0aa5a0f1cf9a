using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class UpgradeContract<TFixture>
{
    [Fact]
    public async Task Upgrade_waits_for_other_readers_and_precedes_waiting_writers()
    {
        var reader = await AcquireReadLockAsync(Locks);
        var other = await AcquireReadLockAsync(OtherLocks);
        var writing = Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        var upgrading = reader.UpgradeAsync(LongWait).AsTask();
        await WaitUntilUpgradeIsQueuedAsync();
        upgrading.IsCompleted.ShouldBeFalse();

        await other.DisposeAsync();

        var upgraded = await upgrading.WithTestTimeout();
        upgraded.FencingToken.ShouldBeGreaterThan(other.FencingToken);
        writing.IsCompleted.ShouldBeFalse();
        await upgraded.DisposeAsync();
        await using var writer = await writing.WithTestTimeout();
        writer.FencingToken.ShouldBeGreaterThan(upgraded.FencingToken);
    }

    [Fact]
    public async Task Pending_upgrade_blocks_new_readers()
    {
        var reader = await AcquireReadLockAsync(Locks);
        var other = await AcquireReadLockAsync(OtherLocks);
        var upgrading = reader.UpgradeAsync(LongWait).AsTask();
        await WaitUntilUpgradeIsQueuedAsync();
        var reading = OtherLocks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();

        (await Locks.ReadLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await other.DisposeAsync();

        var writer = await upgrading.WithTestTimeout();
        reading.IsCompleted.ShouldBeFalse();
        await writer.DisposeAsync();
        await using var laterReader = await reading.WithTestTimeout();
    }

    [Fact]
    public async Task Second_upgrade_is_rejected_immediately_regardless_of_its_wait()
    {
        var first = await AcquireReadLockAsync(Locks);
        var second = await AcquireReadLockAsync(OtherLocks);
        var upgrading = first.UpgradeAsync(LongWait).AsTask();
        await WaitUntilUpgradeIsQueuedAsync();

        (await second.TryUpgradeAsync(Timeout.InfiniteTimeSpan).WithTestTimeout()).ShouldBeNull();
        (await Should.ThrowAsync<LockConflictException>(() => second.UpgradeAsync(LongWait).WithTestTimeout())).Name.ShouldBe(new LockName("catalog"));

        second.ThrowIfLost();
        upgrading.IsCompleted.ShouldBeFalse();
        (await second.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var writer = await upgrading.WithTestTimeout();
    }

    [Fact]
    public async Task Upgrade_without_a_wait_fails_while_others_read_and_keeps_the_read_lease()
    {
        var reader = await AcquireReadLockAsync(Locks);
        var other = await AcquireReadLockAsync(OtherLocks);

        (await reader.TryUpgradeAsync(TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
        await Should.ThrowAsync<LockConflictException>(() => reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout());

        reader.ThrowIfLost();
        await other.DisposeAsync();
        (await OtherLocks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [TimedFact]
    public async Task Upgrade_that_times_out_keeps_the_read_lease_and_admits_the_readers_behind_it()
    {
        var reader = await AcquireReadLockAsync(Locks);
        var other = await AcquireReadLockAsync(Locks);
        var upgrading = reader.TryUpgradeAsync(ShortWait).AsTask();
        var behind = Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();
        behind.IsCompleted.ShouldBeFalse();

        await Provider.PassAsync(ShortWait);

        (await upgrading.WithTestTimeout()).ShouldBeNull();
        await using var late = await behind.WithTestTimeout();
        reader.ThrowIfLost();
        other.ThrowIfLost();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await other.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Canceled_upgrade_keeps_the_read_lease()
    {
        using var cancellation = new CancellationTokenSource();
        var reader = await AcquireReadLockAsync(Locks);
        await using var other = await AcquireReadLockAsync(OtherLocks);
        var upgrading = reader.UpgradeAsync(LongWait, cancellation.Token).AsTask();
        await WaitUntilUpgradeIsQueuedAsync();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => upgrading.WithTestTimeout());
        reader.ThrowIfLost();

        // The canceled upgrade no longer blocks new readers.
        await (await AcquireReadLockAsync(OtherLocks)).DisposeAsync();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Cancellation_that_races_with_an_upgrade_never_leaks_the_lock()
    {
        for (var round = 0; round < 50; round++)
        {
            using var cancellation = new CancellationTokenSource();
            var reader = await AcquireReadLockAsync(Locks);
            var other = await AcquireReadLockAsync(OtherLocks);
            var upgrading = UpgradeAndReleaseAsync(reader, cancellation.Token);

            await Task.WhenAll(Task.Run(cancellation.Cancel), Task.Run(() => other.DisposeAsync().AsTask()), upgrading).WithTestTimeout();

            await reader.DisposeAsync();
            await (await AcquireWriteLockAsync(Locks)).DisposeAsync();
        }

        static async Task UpgradeAndReleaseAsync(ILockLease reader, CancellationToken cancellationToken)
        {
            try
            {
                await using var writer = await reader.UpgradeAsync(LongWait, cancellationToken);
            }
            catch (OperationCanceledException)
            {
                reader.ThrowIfLost();
            }
        }
    }

    [Fact]
    public async Task Releasing_the_reader_fails_its_pending_upgrade()
    {
        var reader = await AcquireReadLockAsync(Locks);
        var other = await AcquireReadLockAsync(OtherLocks);
        var upgrading = reader.TryUpgradeAsync(LongWait).AsTask();
        await WaitUntilUpgradeIsQueuedAsync();

        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await Should.ThrowAsync<LockLostException>(() => upgrading.WithTestTimeout());
        await other.DisposeAsync();
        await (await AcquireWriteLockAsync(OtherLocks)).DisposeAsync();
    }

    [Fact]
    public async Task Disposing_the_provider_fails_a_pending_upgrade()
    {
        var reader = await AcquireReadLockAsync(Locks);
        await using var other = await AcquireReadLockAsync(OtherLocks);
        var upgrading = reader.TryUpgradeAsync(LongWait).AsTask();
        await WaitUntilUpgradeIsQueuedAsync();

        var disposing = Provider.DisposeLocksAsync().AsTask();

        (await Should.ThrowAsync<LockUnavailableException>(() => upgrading.WithTestTimeout())).Name.ShouldBe(new LockName("catalog"));
        await reader.DisposeAsync();
        await disposing.WithTestTimeout();
    }

    // A queued upgrade blocks new readers, so a failed read attempt shows that it's queued.
    private Task WaitUntilUpgradeIsQueuedAsync() => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var reader = await OtherLocks.ReadLock("catalog").TryAcquireAsync();
            return reader is null;
        },
        "the upgrade is waiting");
}
