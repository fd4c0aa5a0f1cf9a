using RedisLocking.Core.Locks;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

[Tier.System]
public sealed class LockMetricsTests : IAsyncLifetime
{
    private const string MutexTag = "redislocking.lock.kind=mutex";

    private readonly Measurements _measured = new();
    private RedisServer _server = null!;
    private RedisLockProvider _locks = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await RedisServer.StartAsync();
        var options =
            new RedisLockOptions { ConnectionString = _server.ConnectionString, Ttl = TimeSpan.FromSeconds(3), OperationDeadline = TimeSpan.FromSeconds(8) };
        _locks = new RedisLockProvider(options, meterFactory: _measured);
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _server.DisposeAsync();
        _measured.Dispose();
    }

    [Fact]
    public async Task Acquisitions_waits_holds_and_leases_held_are_measured_by_result()
    {
        // Produce each result once: granted, conflict, canceled, and finally unavailable.
        var lease = await _locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        _measured.Sum("redislocking.leases.held", MutexTag).ShouldBe(1);
        (await _locks.Mutex("a").TryAcquireAsync()).ShouldBeNull();
        using (var cancellation = new CancellationTokenSource())
        {
            var waiting = _locks.Mutex("a").TryAcquireAsync(TimeSpan.FromMinutes(1), cancellation.Token).AsTask();
            await cancellation.CancelAsync();
            await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        }

        await Eventually.BecomesTrueAsync(
            () => _measured.Sum("redislocking.renewals", $"{MutexTag} redislocking.result=renewed") >= 1, "a renewal was counted");
        await lease.DisposeAsync();
        await _server.KillAsync();
        await Should.ThrowAsync<LockUnavailableException>(async () => await _locks.Mutex("a").TryAcquireAsync());

        foreach (var result in new[] { "granted", "conflict", "cancelled", "unavailable" })
        {
            _measured.Sum("redislocking.acquisitions", $"{MutexTag} redislocking.result={result}").ShouldBe(1, result);
            _measured.Count("redislocking.wait.duration", $"{MutexTag} redislocking.result={result}").ShouldBe(1, result);
        }

        _measured.Tags("redislocking.acquisitions").Length.ShouldBe(4);
        _measured.Sum("redislocking.wait.duration", $"{MutexTag} redislocking.result=cancelled").ShouldBeInRange(double.Epsilon, 20);
        _measured.Sum("redislocking.leases.held", MutexTag).ShouldBe(0);
        _measured.Count("redislocking.hold.duration", MutexTag).ShouldBe(1);
        _measured.Sum("redislocking.releases", $"{MutexTag} redislocking.result=released").ShouldBe(1);
    }

    [Fact]
    public async Task A_lost_lease_is_counted_once_with_its_reason()
    {
        var ttl = TimeSpan.FromMinutes(3);
        var time = new ManualTime();
        using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = _server.ConnectionString, Ttl = ttl }, time, meterFactory: _measured);
        await locks.UntilProbesCompleteAsync();

        // Lose one lease for each reason: Redis rejects its renewal, MaxHold elapses, or it expires while Redis is paused.
        var deleted = await locks.Mutex("deleted").AcquireAsync(TimeSpan.Zero);
        await _server.CliAsync("DEL", "locks:{deleted}");
        time.Advance(ttl / 3);
        await time.AdvanceSlowlyUntilAsync(deleted.Lost.WaitForCancellationAsync());
        await deleted.ReleaseAsync();
        var hung = await locks.Mutex("hung", new LeaseOptions { MaxHold = TimeSpan.FromMilliseconds(700) }).AcquireAsync(TimeSpan.Zero);
        time.Advance(TimeSpan.FromSeconds(1));
        await hung.Lost.WaitForCancellationAsync();
        var stopped = await locks.Mutex("stopped").AcquireAsync(TimeSpan.Zero);
        _server.Pause();
        time.Advance(ttl);
        await stopped.Lost.WaitForCancellationAsync();
        _server.Resume();

        // The holder is notified before the loss is counted.
        await Eventually.BecomesTrueAsync(() => _measured.Tags("redislocking.leases.lost").Length == 3, "all three losses were counted");
        foreach (var reason in new[] { "refused", "max_hold", "expired" })
            _measured.Sum("redislocking.leases.lost", $"{MutexTag} redislocking.reason={reason}").ShouldBe(1, reason);
        _measured.Sum("redislocking.renewals", $"{MutexTag} redislocking.result=refused").ShouldBe(1);
        _measured.Sum("redislocking.releases", $"{MutexTag} redislocking.result=not_ours").ShouldBe(1);
        _measured.Sum("redislocking.leases.held", MutexTag).ShouldBe(0);
    }

    [Fact]
    public async Task Detached_lease_records_renewals_and_releases_but_no_hold_duration()
    {
        const string ReadTag = "redislocking.lock.kind=read";
        var lease = _locks.Attach((await _locks.ReadLock("a", new LeaseOptions { Ttl = TimeSpan.FromMinutes(5) }).TryAcquireDetachedAsync(TimeSpan.Zero))!);

        await lease.RenewAsync();
        await lease.ReleaseAsync();

        // The lease has been released, so Redis rejects the second renewal and the second release.
        await lease.RenewAsync();
        await lease.ReleaseAsync();

        // Without a server, both calls are counted as "unavailable".
        await _server.KillAsync();
        await Task.WhenAll(Should.ThrowAsync<LockUnavailableException>(() => lease.RenewAsync().AsTask()),
            Should.ThrowAsync<LockUnavailableException>(() => lease.ReleaseAsync().AsTask()));

        foreach (var result in new[] { "renewed", "refused", "unavailable" })
            _measured.Sum("redislocking.renewals", $"{ReadTag} redislocking.result={result}").ShouldBe(1, result);
        foreach (var result in new[] { "exchanged", "released", "not_ours", "unavailable" })
            _measured.Sum("redislocking.releases", $"{ReadTag} redislocking.result={result}").ShouldBe(1, result);
        _measured.Tags("redislocking.hold.duration").ShouldBeEmpty();
        _measured.Sum("redislocking.leases.held", ReadTag).ShouldBe(0);
    }

    [Fact]
    public async Task The_lock_of_the_health_check_is_not_measured()
    {
        await (await _locks.Mutex(HealthCheckLock.Name).AcquireAsync(TimeSpan.FromSeconds(5))).ReleaseAsync();

        await _locks.DisposeAsync();

        foreach (var instrument in new[] { "acquisitions", "wait.duration", "hold.duration", "releases", "leases.held", "call.locks" })
            _measured.Tags($"redislocking.{instrument}").ShouldBeEmpty(instrument);
    }

    [Fact]
    public async Task Disposing_the_provider_counts_its_leases_as_lost_by_shutdown()
    {
        await _locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        await _locks.DisposeAsync();

        _measured.Sum("redislocking.leases.lost", $"{MutexTag} redislocking.reason=shutdown").ShouldBe(1);
    }
}
