using NSubstitute;
using NSubstitute.ExceptionExtensions;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Abstractions.Tests.MultiLocks;

[Tier.Unit]
public sealed class MultiLockLeaseTests : IDisposable
{
    private readonly CancellationTokenSource _lostA = new();
    private readonly CancellationTokenSource _lostB = new();
    private readonly ILockLease _partA;
    private readonly ILockLease _partB;
    private readonly MultiLockLease _lease;

    public MultiLockLeaseTests()
    {
        _partA = CreateLease("a", _lostA.Token);
        _partB = CreateLease("b", _lostB.Token);
        _lease = new MultiLockLease([_partA, _partB]);
    }

    public void Dispose()
    {
        _lostA.Dispose();
        _lostB.Dispose();
    }

    [Fact]
    public async Task Multi_lock_lease_is_lost_when_any_part_is_lost()
    {
        var lost = _lease.Lost;
        lost.IsCancellationRequested.ShouldBeFalse();

        await _lostB.CancelAsync();

        lost.IsCancellationRequested.ShouldBeTrue();
        _lease.Lost.ShouldBe(lost);
    }

    [Fact]
    public async Task Multi_lock_lease_is_lost_if_a_part_was_lost_before_Lost_is_first_read()
    {
        await _lostA.CancelAsync();

        _lease.Lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public void Multi_lock_lease_throws_from_ThrowIfLost_if_any_part_is_lost()
    {
        _lease.ThrowIfLost();
        _partB.When(lease => lease.ThrowIfLost()).Throw(new LockLostException("b", "lost"));

        Should.Throw<LockLostException>(_lease.ThrowIfLost).Name.ShouldBe("b");
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public async Task Multi_lock_release_returns_true_only_if_all_parts_were_still_held(bool isHeldA, bool isHeldB, bool expected)
    {
        _partA.ReleaseAsync().Returns(isHeldA);
        _partB.ReleaseAsync().Returns(isHeldB);

        (await _lease.ReleaseAsync()).ShouldBe(expected);
    }

    [Fact]
    public async Task Multi_lock_release_releases_the_other_parts_and_throws_if_one_is_unavailable()
    {
        _partB.ReleaseAsync().ThrowsAsync(new LockUnavailableException("b", "down"));

        await Should.ThrowAsync<LockUnavailableException>(async () => await _lease.ReleaseAsync());

        await _partA.Received(1).ReleaseAsync();
    }

    [Fact]
    public async Task Multi_lock_lease_disposal_does_not_throw_if_a_part_is_unavailable()
    {
        _partA.ReleaseAsync().ThrowsAsync(new LockUnavailableException("a", "down"));

        await _lease.DisposeAsync();

        await _partB.Received(1).ReleaseAsync();
    }

    [Fact]
    public void Multi_lock_lease_exposes_its_parts_in_order() => ((ILockLease)_lease).Parts.ShouldBe([_partA, _partB]);

    private static ILockLease CreateLease(LockName name, CancellationToken lost)
    {
        var lease = Substitute.For<ILockLease>();
        lease.Name.Returns(name);
        lease.Lost.Returns(lost);
        lease.ReleaseAsync().Returns(true);
        return lease;
    }
}
