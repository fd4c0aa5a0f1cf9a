using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class UpgradeContract<TFixture>
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Work_that_upgrades_its_lease_returns_and_leaves_the_lock_free(bool isComposite, bool releasesWriter)
    {
        var result = await GetCatalogLock(isComposite).RunAsync(async (lease, ct) =>
        {
            var writer = await GetReader(lease).UpgradeAsync(TimeSpan.Zero, ct);
            if (releasesWriter)
                await writer.DisposeAsync();
            ct.ThrowIfCancellationRequested();
            return 42;
        }).WithTestTimeout();

        result.ShouldBe(42);
        await using var next = await OtherLocks.AllOf(OtherLocks.WriteLock("catalog"), OtherLocks.Mutex("index")).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Work_can_upgrade_and_downgrade_its_lease_multiple_times()
    {
        var ran = await Locks.WriteLock("catalog").TryRunAsync(async (writer, ct) =>
        {
            var reader = await writer.DowngradeAsync(ct);
            var upgraded = await reader.UpgradeAsync(TimeSpan.Zero, ct);
            await upgraded.DowngradeAsync(ct);
        }).WithTestTimeout();

        ran.ShouldBeTrue();
        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Work_that_fails_after_its_upgrade_leaves_the_lock_free()
    {
        await Should.ThrowAsync<InvalidDataException>(() => Locks.ReadLock("catalog").RunAsync(async (reader, ct) =>
        {
            await reader.UpgradeAsync(TimeSpan.Zero, ct);
            throw new InvalidDataException();
        }).WithTestTimeout());

        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_is_canceled_when_the_lease_of_its_upgrade_is_lost(bool isComposite)
    {
        var loss = await Should.ThrowAsync<LockLostException>(() => GetCatalogLock(isComposite).RunAsync(async (lease, ct) =>
        {
            await using var writer = await GetReader(lease).UpgradeAsync(TimeSpan.Zero, ct);
            await Administration.ForceReleaseAsync("catalog", CancellationToken.None);
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
        }).WithTestTimeout());

        loss.InnerException.ShouldBeAssignableTo<OperationCanceledException>();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task RunAsync_throws_when_the_work_does_not_detect_the_loss_of_its_upgrade(bool releasesWriter) =>
        Should.ThrowAsync<LockLostException>(() => Locks.ReadLock("catalog").RunAsync(async (reader, ct) =>
        {
            var writer = await reader.UpgradeAsync(TimeSpan.Zero, ct);
            await Administration.ForceReleaseAsync("catalog", CancellationToken.None);
            if (releasesWriter)
                await writer.DisposeAsync();
        }).WithTestTimeout());

    [Fact]
    public Task A_nested_call_shares_the_lease_of_the_upgrade() => Locks.ReadLock("catalog").RunAsync(async (reader, ct) =>
    {
        await using var writer = await reader.UpgradeAsync(TimeSpan.Zero, ct);

        var sharedLeaseId = await Locks.WriteLock("catalog", new() { ShareHeld = true }).RunAsync((lease, _) => Task.FromResult(lease.LeaseId), ct);

        sharedLeaseId.ShouldBe(writer.LeaseId);
    }).WithTestTimeout();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_that_detaches_its_lease_returns_the_handle_which_keeps_the_lock(bool isComposite)
    {
        var handle = await GetCatalogLock(isComposite).RunAsync((lease, ct) => lease.DetachAsync(cancellationToken: ct).AsTask()).WithTestTimeout();

        (await OtherLocks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static ILockLease GetReader(ILockLease lease) => lease.Parts is [_, var reader] ? reader : lease;

    private IDistributedLock GetCatalogLock(bool isComposite) =>
        isComposite ? Locks.AllOf(Locks.Mutex("index"), Locks.ReadLock("catalog")) : Locks.ReadLock("catalog");
}
