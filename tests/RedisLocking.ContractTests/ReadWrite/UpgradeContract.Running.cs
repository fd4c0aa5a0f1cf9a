using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class UpgradeContract<TFixture>
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Work_that_upgrades_its_lease_returns_and_leaves_the_lock_free(bool isOneOfSeveral, bool releasesWriter)
    {
        var result = await Catalog(isOneOfSeveral).RunAsync(async (lease, stop) =>
        {
            var writer = await ReaderOf(lease).UpgradeAsync(TimeSpan.Zero, stop);
            if (releasesWriter)
                await writer.DisposeAsync();
            stop.ThrowIfCancellationRequested();
            return 42;
        }).WithPatience();

        result.ShouldBe(42);
        await using var next = await OtherLocks.AllOf(OtherLocks.WriteLock("catalog"), OtherLocks.Mutex("index")).AcquireAsync(TimeSpan.Zero).WithPatience();
    }

    [Fact]
    public async Task Work_may_change_its_mode_several_times()
    {
        var ran = await Locks.WriteLock("catalog").TryRunAsync(async (writer, stop) =>
        {
            var again = await (await writer.DowngradeAsync(stop)).UpgradeAsync(TimeSpan.Zero, stop);
            await again.DowngradeAsync(stop);
        }).WithPatience();

        ran.ShouldBeTrue();
        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithPatience();
    }

    [Fact]
    public async Task Work_that_fails_after_its_upgrade_leaves_the_lock_free()
    {
        await Should.ThrowAsync<InvalidDataException>(() => Locks.ReadLock("catalog").RunAsync(async (reader, stop) =>
        {
            await reader.UpgradeAsync(TimeSpan.Zero, stop);
            throw new InvalidDataException();
        }).WithPatience());

        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithPatience();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_is_cancelled_when_the_lease_of_its_upgrade_is_lost(bool isOneOfSeveral)
    {
        var loss = await Should.ThrowAsync<LockLostException>(() => Catalog(isOneOfSeveral).RunAsync(async (lease, stop) =>
        {
            await using var writer = await ReaderOf(lease).UpgradeAsync(TimeSpan.Zero, stop);
            await Administration.ForceReleaseAsync("catalog", CancellationToken.None);
            await Task.Delay(Timeout.InfiniteTimeSpan, stop);
        }).WithPatience());

        loss.InnerException.ShouldBeAssignableTo<OperationCanceledException>();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Work_that_does_not_notice_the_loss_of_its_upgrade_ends_with_that_loss(bool releasesWriter) =>
        Should.ThrowAsync<LockLostException>(() => Locks.ReadLock("catalog").RunAsync(async (reader, stop) =>
        {
            var writer = await reader.UpgradeAsync(TimeSpan.Zero, stop);
            await Administration.ForceReleaseAsync("catalog", CancellationToken.None);
            if (releasesWriter)
                await writer.DisposeAsync();
        }).WithPatience());

    [Fact]
    public Task A_nested_call_shares_the_lease_of_the_upgrade() => Locks.ReadLock("catalog").RunAsync(async (reader, stop) =>
    {
        await using var writer = await reader.UpgradeAsync(TimeSpan.Zero, stop);

        var shared = await Locks.WriteLock("catalog", new() { ShareHeld = true }).RunAsync((lease, _) => Task.FromResult(lease.LeaseId), stop);

        shared.ShouldBe(writer.LeaseId);
    }).WithPatience();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_that_detaches_its_lease_returns_the_handle_which_keeps_the_lock(bool isOneOfSeveral)
    {
        var handle = await Catalog(isOneOfSeveral).RunAsync((lease, stop) => lease.DetachAsync(cancellationToken: stop).AsTask()).WithPatience();

        (await OtherLocks.Attach(handle).ReleaseAsync().WithPatience()).ShouldBeTrue();
    }

    private static ILockLease ReaderOf(ILockLease lease) => lease.Parts is [_, var reader] ? reader : lease;

    private IDistributedLock Catalog(bool isOneOfSeveral) =>
        isOneOfSeveral ? Locks.AllOf(Locks.Mutex("index"), Locks.ReadLock("catalog")) : Locks.ReadLock("catalog");
}
