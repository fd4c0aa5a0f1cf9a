using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

/// <summary>
/// Defines the contract of read and write locks. This file covers which holders can coexist, and the other files cover the queue and exclusion.
/// </summary>
public abstract partial class ReadWriteContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task Readers_hold_the_lock_concurrently()
    {
        var readers = new List<ILockLease>();
        for (var reader = 0; reader < 16; reader++)
        {
            var locks = reader % 2 == 0 ? Locks : OtherLocks;
            readers.Add(await locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        }

        readers.Select(reader => reader.LeaseId).ShouldBeUnique();
        readers.Select(reader => reader.FencingToken).ShouldBe(readers.Select(reader => reader.FencingToken).Distinct().Order());
        foreach (var reader in readers)
        {
            reader.ThrowIfLost();
            (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        }
    }

    [Fact]
    public async Task Writer_holds_the_lock_exclusively()
    {
        await using var writer = await Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            (await locks.ReadLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            (await locks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Writer_cannot_acquire_the_lock_until_the_last_reader_releases_it()
    {
        var first = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var last = await OtherLocks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Locks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await first.DisposeAsync();
        await first.DisposeAsync(); // A duplicate release must not count as the release of the other reader.
        (await Locks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await last.DisposeAsync();

        await using var writer = await Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        writer.FencingToken.ShouldBeGreaterThan(last.FencingToken);
    }

    [TimedFact]
    public async Task Lost_read_lease_does_not_affect_other_readers()
    {
        var options = new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) };
        var lost = await Locks.ReadLock("catalog", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var kept = await OtherLocks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var notified = lost.Lost.WaitForCancellationAsync();

        await Provider.PassAsync(TimeSpan.FromSeconds(2));

        await notified;
        (await lost.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        kept.ThrowIfLost();
        kept.Lost.IsCancellationRequested.ShouldBeFalse();
        (await Locks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }
}
