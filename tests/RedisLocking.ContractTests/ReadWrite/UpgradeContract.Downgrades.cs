using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class UpgradeContract<TFixture>
{
    [Fact]
    public async Task Downgrade_admits_the_readers_at_the_head_of_the_queue()
    {
        var writer = await AcquireWriteLockAsync(Locks);
        var reading = Enumerable.Range(0, 3).Select(_ => Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask()).ToList();
        var writing = Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        var behind = Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();

        var reader = await writer.DowngradeAsync().WithTestTimeout();

        reader.ShouldBeAssignableTo<IReadWriteLease>()!.Mode.ShouldBe(LockMode.Read);
        reader.LeaseId.ShouldNotBe(writer.LeaseId);
        reader.FencingToken.ShouldBeGreaterThan(writer.FencingToken);
        foreach (var other in await Task.WhenAll(reading).WithTestTimeout())
            await other.DisposeAsync();
        writing.IsCompleted.ShouldBeFalse();
        behind.IsCompleted.ShouldBeFalse();
        await reader.DisposeAsync();
        await (await writing.WithTestTimeout()).DisposeAsync();
        await (await behind.WithTestTimeout()).DisposeAsync();
    }

    [Fact]
    public async Task Downgrade_invalidates_the_write_lease_as_if_it_were_released()
    {
        var writer = await AcquireWriteLockAsync(Locks);
        var lost = writer.Lost;
        var reader = await writer.DowngradeAsync().WithTestTimeout();

        (await writer.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await writer.DisposeAsync();

        Should.Throw<LockLostException>(writer.ThrowIfLost).Message.ShouldContain("'catalog' was downgraded");
        lost.IsCancellationRequested.ShouldBeFalse();
        reader.ThrowIfLost();

        // The lock now admits other readers, but no writer.
        await (await AcquireReadLockAsync(OtherLocks)).DisposeAsync();
        (await OtherLocks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Lease_can_be_upgraded_and_downgraded_repeatedly()
    {
        var lease = await AcquireReadLockAsync(Locks);
        var tokens = new List<FencingToken> { lease.FencingToken };
        for (var round = 0; round < 20; round++)
        {
            lease = await lease.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();
            tokens.Add(lease.FencingToken);
            lease = await lease.DowngradeAsync().WithTestTimeout();
            tokens.Add(lease.FencingToken);
        }

        tokens.ShouldBe(tokens.Distinct().Order());
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }
}
