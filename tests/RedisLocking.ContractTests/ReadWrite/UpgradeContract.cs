using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

/// <summary>
/// Defines the contract of upgrades and downgrades. This file covers the upgrade itself, and the other files cover waiting, downgrades, invalid use,
/// and RunAsync.
/// </summary>
public abstract partial class UpgradeContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task Only_reader_upgrades_immediately()
    {
        var reader = await AcquireReadLockAsync(Locks);

        await using var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();

        writer.ShouldBeAssignableTo<IReadWriteLease>()!.Mode.ShouldBe(LockMode.Write);
        writer.Name.ShouldBe(new LockName("catalog"));
        writer.LeaseId.ShouldNotBe(reader.LeaseId);
        writer.FencingToken.ShouldBeGreaterThan(reader.FencingToken);
        writer.ThrowIfLost();
        foreach (var locks in new[] { Locks, OtherLocks })
        {
            (await locks.ReadLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            (await locks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Upgrade_invalidates_the_read_lease_as_if_it_were_released()
    {
        var reader = await AcquireReadLockAsync(Locks);
        var lost = reader.Lost;
        var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();

        // Releasing the read lease, even repeatedly, must not affect the write lease.
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await reader.DisposeAsync();

        Should.Throw<LockLostException>(reader.ThrowIfLost).Message.ShouldContain("'catalog' was upgraded");
        lost.IsCancellationRequested.ShouldBeFalse();
        writer.ThrowIfLost();
        (await Locks.ReadLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await writer.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        lost.IsCancellationRequested.ShouldBeFalse();
        await using var next = await OtherLocks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(writer.FencingToken);
    }

    [TimedFact]
    public async Task Upgraded_lease_is_lost_when_MaxHold_elapses()
    {
        var maxHold = TimeSpan.FromSeconds(2);
        var reader = await Locks.ReadLock("catalog", new LeaseOptions { MaxHold = maxHold }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();
        var notified = writer.Lost.WaitForCancellationAsync();

        await Provider.PassAsync(maxHold);

        await notified;
        Should.Throw<LockLostException>(writer.ThrowIfLost).Message.ShouldContain("MaxHold");
        await using var next = await OtherLocks.ReadLock("catalog").AcquireAsync(LongWait).WithTestTimeout();
        (await writer.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [TimedFact]
    public async Task Read_then_upgrade_loses_no_updates()
    {
        const int workers = 12;
        const int rounds = 10;
        var counter = 0;

        var tasks = Enumerable.Range(0, workers).Select(worker => Task.Run(() => WorkAsync(worker % 2 == 0 ? Locks : OtherLocks)));
        await Task.WhenAll(tasks).WithTestTimeout();

        counter.ShouldBe(workers * rounds);

        async Task WorkAsync(ILockProvider locks)
        {
            var completedRounds = 0;
            while (completedRounds < rounds)
            {
                await using var reader = await locks.ReadLock("catalog").AcquireAsync(LongWait);
                var seen = Volatile.Read(ref counter);
                await Task.Yield();
                await using var writer = await reader.TryUpgradeAsync(LongWait);
                if (writer is null)
                    continue; // Another reader upgraded first, so the value must be read again.

                counter.ShouldBe(seen);
                counter = seen + 1;
                completedRounds++;
            }
        }
    }

    private static async Task<ILockLease> AcquireReadLockAsync(ILockProvider locks) => await locks.ReadLock("catalog").AcquireAsync(LongWait).WithTestTimeout();

    private static async Task<ILockLease> AcquireWriteLockAsync(ILockProvider locks) =>
        await locks.WriteLock("catalog").AcquireAsync(LongWait).WithTestTimeout();
}
