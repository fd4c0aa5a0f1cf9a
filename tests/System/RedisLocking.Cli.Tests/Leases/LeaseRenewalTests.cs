using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Leases;
using RedisLocking.Cli.Values;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Leases;

/// <summary>
/// Tests renewal of a 30-second lease with a 10-second grace period, on a manual clock. Renewal is due at 10 seconds, the command is warned at
/// 19, and the lease is considered expired at 29.
/// </summary>
public sealed class LeaseRenewalTests
{
    private static readonly LeaseTimes Times = new(TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(10));

    private readonly ManualTime _time = new();

    [Fact]
    public async Task Each_renewal_restarts_the_TTL()
    {
        var backend = new ScriptedBackend(_ => Task.FromResult(true));
        using var stop = new CancellationTokenSource();
        var lost = CreateRenewal(backend).RenewUntilLostAsync(stop.Token);

        for (var renewal = 1; renewal <= 5; renewal++)
            await AdvanceAsync(10, () => backend.Renewals == renewal);

        lost.IsCompleted.ShouldBeFalse();
        await stop.CancelAsync();
        (await lost.WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Failed_renewal_reports_the_loss_immediately_with_the_full_grace_period()
    {
        var lost = CreateRenewal(new ScriptedBackend(_ => Task.FromResult(false))).RenewUntilLostAsync(CancellationToken.None);

        await AdvanceAsync(10, () => lost.IsCompleted);

        (await lost).ShouldBe(new LeaseLoss("it was force-released, or its TTL expired", TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Lease_is_lost_when_the_machine_wakes_after_the_TTL()
    {
        var lost = CreateRenewal(new ScriptedBackend(_ => Task.FromResult(true))).RenewUntilLostAsync(CancellationToken.None);

        _time.StepWallClock(TimeSpan.FromSeconds(30));
        await AdvanceAsync(1, () => lost.IsCompleted);

        // The lease is considered expired at 29 seconds, and 31 have passed.
        (await lost).ShouldBe(new LeaseLoss("no renewal succeeded", TimeSpan.FromSeconds(-2)));
    }

    [Fact]
    public async Task Renewal_is_retried_during_an_outage_until_the_warning_time()
    {
        var backend = new ScriptedBackend(_ => throw new LockUnavailableException("job", "Redis is unavailable."));
        var lost = CreateRenewal(backend).RenewUntilLostAsync(CancellationToken.None);

        await AdvanceAsync(10, () => backend.Renewals == 1);
        for (var attempt = 2; attempt <= 9; attempt++)
            await AdvanceAsync(1, () => backend.Renewals == attempt);
        lost.IsCompleted.ShouldBeFalse();
        await AdvanceAsync(1, () => lost.IsCompleted);

        (await lost).ShouldBe(new LeaseLoss("Redis is unavailable.", TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Successful_renewal_after_failures_keeps_the_lease()
    {
        var backend = new ScriptedBackend(number => number < 3 ? throw new LockUnavailableException("job", "Redis is unavailable.") : Task.FromResult(true));
        using var stop = new CancellationTokenSource();
        var lost = CreateRenewal(backend).RenewUntilLostAsync(stop.Token);

        await AdvanceAsync(10, () => backend.Renewals == 1);
        await AdvanceAsync(1, () => backend.Renewals == 2);
        await AdvanceAsync(1, () => backend.Renewals == 3);
        await AdvanceAsync(10, () => backend.Renewals == 4);

        lost.IsCompleted.ShouldBeFalse();
        await stop.CancelAsync();
    }

    [Fact]
    public async Task Pending_renewal_is_abandoned_at_the_warning_time()
    {
        var never = new TaskCompletionSource<bool>();
        var backend = new ScriptedBackend(_ => never.Task);
        var lost = CreateRenewal(backend).RenewUntilLostAsync(CancellationToken.None);

        await AdvanceAsync(10, () => backend.Renewals == 1);
        await AdvanceAsync(9, () => lost.IsCompleted);

        (await lost).ShouldNotBeNull().Remaining.ShouldBe(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task TTL_is_measured_from_when_the_renewal_was_sent()
    {
        var backend = new ScriptedBackend(number =>
        {
            // The first renewal takes 4 seconds.
            if (number == 1)
                _time.Advance(TimeSpan.FromSeconds(4));
            return Task.FromResult(true);
        });
        using var stop = new CancellationTokenSource();
        var lost = CreateRenewal(backend).RenewUntilLostAsync(stop.Token);
        await AdvanceAsync(10, () => backend.Renewals == 1);

        await AdvanceAsync(6, () => backend.Renewals == 2);

        lost.IsCompleted.ShouldBeFalse();
        await stop.CancelAsync();
    }

    [Fact]
    public async Task Process_that_was_paused_past_the_TTL_has_no_grace_period()
    {
        var renewal = CreateRenewal(new ScriptedBackend(_ => Task.FromResult(true)));
        _time.Advance(TimeSpan.FromSeconds(31));

        // The lease is considered expired at 29 seconds, and 31 have passed.
        (await renewal.RenewUntilLostAsync(CancellationToken.None).WithTestTimeout()).ShouldNotBeNull().Remaining.ShouldBe(TimeSpan.FromSeconds(-2));
    }

    private LeaseRenewal CreateRenewal(ScriptedBackend backend) =>
        new(backend, new AcquiredLease("handle", "job", 1, Times.Ttl, _time.GetTimestamp()), Times, _time) { Jitter = delay => delay };

    private async Task AdvanceAsync(double seconds, Func<bool> until)
    {
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(seconds));
        await Eventually.BecomesTrueAsync(until, "the renewal loop has reached the expected state");
    }
}
