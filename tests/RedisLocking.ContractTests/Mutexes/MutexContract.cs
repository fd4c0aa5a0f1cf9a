using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Mutexes;

/// <summary>
/// Defines the contract that is specific to mutexes. This file covers acquiring and releasing, and the other files cover waiting, running work under
/// a lock, names, and exclusion.
/// </summary>
public abstract partial class MutexContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(2);

    [Fact]
    public async Task Held_mutex_cannot_be_acquired_again_through_the_same_lock_object()
    {
        var mutex = Locks.Mutex("order:42");
        await using var lease = await mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await mutex.TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Held_mutex_cannot_be_acquired_by_another_provider_until_it_is_released()
    {
        var mine = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await OtherLocks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await mine.DisposeAsync();

        await using var theirs = await OtherLocks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Release_returns_true_and_frees_the_lock()
    {
        var lease = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var again = await Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout();
        again.ShouldNotBeNull();
    }

    [Fact]
    public async Task Concurrent_releases_of_a_lease_all_return_true()
    {
        var lease = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var results = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Task.Run(() => lease.ReleaseAsync().AsTask()))).WithTestTimeout();

        results.ShouldAllBe(released => released);
    }

    [TimedFact]
    public async Task Release_does_not_signal_Lost_but_makes_ThrowIfLost_throw()
    {
        var lease = await Locks.Mutex("order:42", new LeaseOptions { MaxHold = MaxHold }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var lostBeforeRelease = lease.Lost;
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        // Let MaxHold elapse, which would signal Lost if the lease were still held.
        await Provider.PassAsync(2 * MaxHold);

        lostBeforeRelease.IsCancellationRequested.ShouldBeFalse();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("released");
    }

    [Fact]
    public async Task Lease_ID_is_unique_and_includes_the_machine_and_process()
    {
        var ids = new List<string>();
        for (var round = 0; round < 50; round++)
        {
            await using var mine = await Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            await using var theirs = await OtherLocks.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            ids.AddRange([mine.LeaseId, theirs.LeaseId]);
        }

        ids.Distinct().Count().ShouldBe(100);
        ids.ShouldAllBe(id => id.Contains($"{Environment.MachineName}/{Environment.ProcessId}/", StringComparison.Ordinal));
    }
}
