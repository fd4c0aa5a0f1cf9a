using Medallion.Threading;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the read, write and upgradeable read locks of the DistributedLock adapter.</summary>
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
        var one = await _cart.AcquireReadLockAsync();
        var other = await _cart.TryAcquireReadLockAsync();
        other.ShouldNotBeNull();
        (await _cart.TryAcquireWriteLockAsync()).ShouldBeNull();
        await one.DisposeAsync();
        await other.DisposeAsync();

        await using var writer = await _cart.AcquireWriteLockAsync();

        (await _cart.TryAcquireReadLockAsync()).ShouldBeNull();
        (await _cart.TryAcquireWriteLockAsync()).ShouldBeNull();
        (await _cart.TryAcquireUpgradeableReadLockAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task An_upgradeable_reader_excludes_writers_and_others_of_its_kind_but_no_readers()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();

        (await _cart.TryAcquireUpgradeableReadLockAsync()).ShouldBeNull();
        (await _cart.TryAcquireWriteLockAsync()).ShouldBeNull();
        await using var reader = await _cart.TryAcquireReadLockAsync();
        reader.ShouldNotBeNull();
    }

    [Fact]
    public async Task An_upgrade_waits_for_the_readers_to_leave_and_excludes_all()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();
        var reader = await _cart.AcquireReadLockAsync();
        (await upgradeable.TryUpgradeToWriteLockAsync()).ShouldBeFalse();
        var upgrading = upgradeable.UpgradeToWriteLockAsync().AsTask();
        upgrading.IsCompleted.ShouldBeFalse();

        await reader.DisposeAsync();
        await upgrading.WithPatience();

        (await _cart.TryAcquireReadLockAsync()).ShouldBeNull();
        await Should.ThrowAsync<InvalidOperationException>(async () => await upgradeable.TryUpgradeToWriteLockAsync());
        await upgradeable.DisposeAsync();
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task An_upgrade_that_times_out_leaves_the_reader_as_it_was()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();
        await using var reader = await _cart.AcquireReadLockAsync();
        var upgrading = upgradeable.UpgradeToWriteLockAsync(Timeout).AsTask();
        await _time.UntilArmedAsync();

        _time.Advance(Timeout);

        await Should.ThrowAsync<TimeoutException>(upgrading.WithPatience());
        upgradeable.HandleLostToken.IsCancellationRequested.ShouldBeFalse();
        await using var next = await _cart.TryAcquireReadLockAsync();
        next.ShouldNotBeNull();
    }

    [Fact]
    public async Task Two_upgrades_that_would_wait_for_each_other_are_a_deadlock()
    {
        await using var upgradeable = await _cart.AcquireUpgradeableReadLockAsync();
        var other = await _locks.ReadLock("cart").AcquireAsync(TimeSpan.Zero);
        var upgrading = other.TryUpgradeAsync(System.Threading.Timeout.InfiniteTimeSpan).AsTask();

        await Should.ThrowAsync<DeadlockException>(upgradeable.UpgradeToWriteLockAsync().AsTask().WithPatience());

        await upgradeable.DisposeAsync();
        await (await upgrading.WithPatience())!.DisposeAsync();
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("cart/upgradeable")]
    public async Task A_token_from_before_the_upgrade_signals_a_later_loss(string lost)
    {
        var handle = await _cart.AcquireUpgradeableReadLockAsync();
        var token = handle.HandleLostToken;
        await handle.UpgradeToWriteLockAsync();
        token.IsCancellationRequested.ShouldBeFalse();

        _locks.Lose(lost);

        await token.CancelledAsync();
        await handle.DisposeAsync();
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task The_timeout_of_an_upgradeable_reader_is_for_both_of_its_locks()
    {
        using var writer = _locks.Hold("cart");
        var other = _locks.Hold("cart/upgradeable");
        var acquiring = _cart.AcquireUpgradeableReadLockAsync(Timeout).AsTask();
        await _time.UntilArmedAsync();
        _time.Advance(Timeout / 2);
        other.Dispose();
        await Eventually.BecomesTrueAsync(() => _locks.Held.Contains(new LockName("cart/upgradeable")), "the mutex was acquired");
        await _time.UntilArmedAsync();

        _time.Advance(Timeout / 2);

        await Should.ThrowAsync<TimeoutException>(acquiring.WithPatience());
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_handle_that_was_disposed_cannot_be_upgraded()
    {
        var handle = await _cart.AcquireUpgradeableReadLockAsync();
        await handle.DisposeAsync();
        await handle.DisposeAsync();

        await Should.ThrowAsync<ObjectDisposedException>(async () => await handle.TryUpgradeToWriteLockAsync());
        Should.Throw<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public async Task A_handle_that_is_disposed_during_its_upgrade_leaves_nothing_locked()
    {
        var handle = await _cart.AcquireUpgradeableReadLockAsync();
        var reader = await _cart.AcquireReadLockAsync();
        var upgrading = handle.UpgradeToWriteLockAsync().AsTask();

        await handle.DisposeAsync();
        await reader.DisposeAsync();

        await Should.ThrowAsync<Exception>(upgrading.WithPatience());
        await Eventually.BecomesTrueAsync(() => _locks.Held.Count == 0, "nothing was locked");
    }
}
