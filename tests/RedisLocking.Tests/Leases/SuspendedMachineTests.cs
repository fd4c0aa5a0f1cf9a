using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Tests a suspended machine, whose timestamps and timers are paused. Only the wall clock shows how much time has passed.</summary>
[Tier.Redis]
public sealed class SuspendedMachineTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(250);

    private readonly ManualTime _time = new();
    private Peer _peer = null!;

    public async ValueTask InitializeAsync() => _peer = await Peer.OpenAsync(redis.Server, Providers.NewPrefix(), options => options.Ttl = Ttl, _time);

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task Holder_whose_machine_slept_past_its_TTL_detects_the_loss_on_resume()
    {
        await using var lease = await AcquireAsync();
        var lost = lease.Lost;

        SimulateSuspension(Ttl);

        lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Holder_of_multiple_locks_detects_its_loss_before_the_timer_fires()
    {
        await using var lease = await _peer.Locks.AllOf("a", "b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();

        _time.StepWallClock(Ttl);
        _time.Advance(TimeSpan.FromMilliseconds(1));

        lease.Lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    [Tier.System]
    public async Task Waiter_does_not_treat_a_machine_suspension_as_a_Redis_outage()
    {
        _peer.Network.HoldReplies();
        var waiting = _peer.Locks.Mutex("job").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();

        SimulateSuspension(Ttl / 2);
        _peer.Network.PassReplies();

        await using var lease = await _time.AdvanceSlowlyUntilAsync(waiting).WithTestTimeout();
        lease.ThrowIfLost();
    }

    [Fact]
    public async Task After_a_shorter_sleep_the_renewal_that_is_due_is_sent()
    {
        await using var lease = await AcquireAsync();

        SimulateSuspension(Ttl / 2);

        await Eventually.BecomesTrueAsync(
            () => _peer.Measured.Sum("redislocking.renewals", "redislocking.lock.kind=mutex redislocking.result=renewed") == 1, "the lease was renewed");
        lease.ThrowIfLost();
    }

    [Fact]
    public async Task Lease_is_not_lost_because_of_an_earlier_sleep_or_a_wall_clock_that_is_set_back()
    {
        SimulateSuspension(Ttl * 2);
        await using var lease = await AcquireAsync();

        _time.StepWallClock(-Ttl * 2);
        _time.Advance(Moment);

        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    private Task<ILockLease> AcquireAsync() => _peer.Locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    private void SimulateSuspension(TimeSpan time)
    {
        _time.StepWallClock(time);
        _time.Advance(Moment);
    }
}
