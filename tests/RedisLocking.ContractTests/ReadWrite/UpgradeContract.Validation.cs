using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class UpgradeContract<TFixture>
{
    [Fact]
    public async Task A_writer_cannot_be_upgraded_nor_a_reader_downgraded()
    {
        await using (var writer = await AcquireWriteLockAsync(Locks))
        {
            (await Should.ThrowAsync<InvalidOperationException>(() => writer.TryUpgradeAsync(LongWait).WithTestTimeout()))
                .Message.ShouldContain("'catalog' is already a write lease");
            writer.ThrowIfLost();
        }

        await using var reader = await AcquireReadLockAsync(Locks);
        (await Should.ThrowAsync<InvalidOperationException>(() => reader.DowngradeAsync().WithTestTimeout()))
            .Message.ShouldContain("'catalog' is already a read lease");
        reader.ThrowIfLost();
    }

    [Fact]
    public async Task Neither_a_mutex_nor_a_semaphore_can_be_upgraded_or_downgraded()
    {
        await using var mutex = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var permit = await Locks.Semaphore("smtp", 5).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        foreach (var lease in new[] { mutex, permit })
        {
            (await Should.ThrowAsync<InvalidOperationException>(() => lease.UpgradeAsync(LongWait).WithTestTimeout()))
                .Message.ShouldContain($"'{lease.Name}' cannot be upgraded");
            (await Should.ThrowAsync<InvalidOperationException>(() => lease.DowngradeAsync().WithTestTimeout()))
                .Message.ShouldContain($"'{lease.Name}' cannot be downgraded");
            lease.ThrowIfLost();
        }
    }

    [Fact]
    public async Task A_released_lease_is_neither_upgraded_nor_downgraded()
    {
        var reader = await AcquireReadLockAsync(Locks);
        await reader.DisposeAsync();
        (await Should.ThrowAsync<LockLostException>(() => reader.UpgradeAsync(LongWait).WithTestTimeout())).Name.ShouldBe(new LockName("catalog"));

        var writer = await AcquireWriteLockAsync(Locks);
        await writer.DisposeAsync();
        await Should.ThrowAsync<LockLostException>(() => writer.DowngradeAsync().WithTestTimeout());

        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [TimedFact]
    public async Task A_lost_lease_is_neither_upgraded_nor_downgraded()
    {
        var options = new LeaseOptions { MaxHold = TimeSpan.FromSeconds(1) };
        var reader = await Locks.ReadLock("catalog", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writer = await Locks.WriteLock("prices", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await Provider.PassAsync(TimeSpan.FromSeconds(1));

        await Should.ThrowAsync<LockLostException>(() => reader.UpgradeAsync(LongWait).WithTestTimeout());
        await Should.ThrowAsync<LockLostException>(() => writer.DowngradeAsync().WithTestTimeout());
    }

    [Fact]
    public async Task An_upgraded_lease_is_not_upgraded_again()
    {
        var reader = await AcquireReadLockAsync(Locks);
        await using var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();

        (await Should.ThrowAsync<LockLostException>(() => reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout())).Message.ShouldContain("upgraded");
    }

    [Fact]
    public async Task Upgrade_with_a_negative_wait_or_a_canceled_token_changes_nothing()
    {
        await using var reader = await AcquireReadLockAsync(Locks);
        var canceled = new CancellationToken(canceled: true);

        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => reader.TryUpgradeAsync(TimeSpan.FromTicks(-1)).WithTestTimeout()))
            .ParamName.ShouldBe("wait");
        await Should.ThrowAsync<OperationCanceledException>(() => reader.TryUpgradeAsync(TimeSpan.Zero, canceled).WithTestTimeout());

        reader.ThrowIfLost();
        await using var other = await AcquireReadLockAsync(OtherLocks);
    }
}
