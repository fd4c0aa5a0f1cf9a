using Medallion.Threading;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the read, write and upgradeable read locks of the DistributedLock adapter.</summary>
/// <remarks>An upgradeable read lock consists of a read lock and a mutex, whose name has the suffix "/upgradeable".</remarks>
[Tier.Unit]
public sealed class ReaderWriterLockTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly TestLocks _locks;
    private readonly IDistributedUpgradeableReaderWriterLock _cart;

    public ReaderWriterLockTests()
    {
        _locks = new TestLocks(_time);
        _cart = new DistributedSynchronizationProvider(_locks, timeProvider: _time).CreateUpgradeableReaderWriterLock("cart");
    }

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Readers_share_the_lock_and_exclude_the_writer()
    {
        var first = await _cart.AcquireReadLockAsync();
        var other = await _cart.TryAcquireReadLockAsync();
        other.ShouldNotBeNull();
        (await _cart.TryAcquireWriteLockAsync()).ShouldBeNull();
        await first.DisposeAsync();
        await other.DisposeAsync();

        await using var writer = await _cart.AcquireWriteLockAsync();

        (await _cart.TryAcquireReadLockAsync()).ShouldBeNull();
        (await _cart.TryAcquireWriteLockAsync()).ShouldBeNull();
        (await _cart.TryAcquireUpgradeableReadLockAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Upgradeable_reader_excludes_writers_and_upgradeable_readers_but_not_plain_readers()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();

        (await _cart.TryAcquireUpgradeableReadLockAsync()).ShouldBeNull();
        (await _cart.TryAcquireWriteLockAsync()).ShouldBeNull();
        await using var reader = await _cart.TryAcquireReadLockAsync();
        reader.ShouldNotBeNull();
    }

    [Fact]
    public async Task Upgrade_waits_for_other_readers_and_then_excludes_them()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();
        var reader = await _cart.AcquireReadLockAsync();
        (await upgradeable.TryUpgradeToWriteLockAsync()).ShouldBeFalse();
        var upgrading = upgradeable.UpgradeToWriteLockAsync().AsTask();
        upgrading.IsCompleted.ShouldBeFalse();

        await reader.DisposeAsync();
        await upgrading.WithTestTimeout();

        (await _cart.TryAcquireReadLockAsync()).ShouldBeNull();
        await Should.ThrowAsync<InvalidOperationException>(async () => await upgradeable.TryUpgradeToWriteLockAsync());
        await upgradeable.DisposeAsync();
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Upgrade_that_times_out_keeps_the_read_lock()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();
        await using var reader = await _cart.AcquireReadLockAsync();
        var upgrading = upgradeable.UpgradeToWriteLockAsync(Timeout).AsTask();
        await _time.UntilArmedAsync();

        _time.Advance(Timeout);

        await Should.ThrowAsync<TimeoutException>(upgrading.WithTestTimeout());
        upgradeable.HandleLostToken.IsCancellationRequested.ShouldBeFalse();
        await using var next = await _cart.TryAcquireReadLockAsync();
        next.ShouldNotBeNull();
    }

    [Fact]
    public async Task Second_concurrent_upgrade_throws_DeadlockException()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();
        var otherReader = await _locks.ReadLock("cart").AcquireAsync(TimeSpan.Zero);
        var otherUpgrade = otherReader.TryUpgradeAsync(System.Threading.Timeout.InfiniteTimeSpan).AsTask();

        await Should.ThrowAsync<DeadlockException>(upgradeable.UpgradeToWriteLockAsync().AsTask().WithTestTimeout());

        await upgradeable.DisposeAsync();
        await (await otherUpgrade.WithTestTimeout())!.DisposeAsync();
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("cart/upgradeable")]
    public async Task HandleLostToken_obtained_before_an_upgrade_signals_a_later_loss(string lostLockName)
    {
        var handle = await _cart.AcquireUpgradeableReadLockAsync();
        var lostToken = handle.HandleLostToken;
        await handle.UpgradeToWriteLockAsync();
        lostToken.IsCancellationRequested.ShouldBeFalse();

        _locks.Lose(lostLockName);

        await lostToken.WaitForCancellationAsync();
        await handle.DisposeAsync();
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Upgradeable_read_timeout_covers_both_underlying_locks()
    {
        using var writer = _locks.Hold("cart");
        var upgradeMutexHolder = _locks.Hold("cart/upgradeable");
        var acquiring = _cart.AcquireUpgradeableReadLockAsync(Timeout).AsTask();
        await _time.UntilArmedAsync();
        _time.Advance(Timeout / 2);
        upgradeMutexHolder.Dispose();
        await Eventually.BecomesTrueAsync(() => _locks.Held.Contains(new LockName("cart/upgradeable")), "the mutex was acquired");
        await _time.UntilArmedAsync();

        _time.Advance(Timeout / 2);

        await Should.ThrowAsync<TimeoutException>(acquiring.WithTestTimeout());
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Upgrading_a_disposed_handle_throws()
    {
        var handle = await _cart.AcquireUpgradeableReadLockAsync();
        await handle.DisposeAsync();
        await handle.DisposeAsync(); // A second disposal must not throw.

        await Should.ThrowAsync<ObjectDisposedException>(async () => await handle.TryUpgradeToWriteLockAsync());
        Should.Throw<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public async Task Disposing_a_handle_during_its_upgrade_leaves_nothing_locked()
    {
        var handle = await _cart.AcquireUpgradeableReadLockAsync();
        var reader = await _cart.AcquireReadLockAsync();
        var upgrading = handle.UpgradeToWriteLockAsync().AsTask();

        await handle.DisposeAsync();
        await reader.DisposeAsync();

        await Should.ThrowAsync<Exception>(upgrading.WithTestTimeout());
        await Eventually.BecomesTrueAsync(() => _locks.Held.Count == 0, "nothing was locked");
    }
}
