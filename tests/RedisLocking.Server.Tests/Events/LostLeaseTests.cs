using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Events;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Events;

/// <summary>Tests how an instance detects lost leases when messages and poll results arrive in different orders.</summary>
[Tier.Unit]
public sealed class LostLeaseTests : IAsyncLifetime
{
    private const string MutexTag = "redislocking.lock.kind=mutex";

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly NoReplicas _replicas = new();
    private ServiceProvider _store = null!;
    private TestService _service = null!;
    private Measurements _measurements = null!;
    private LossDetector _lossDetector = null!;
    private LockEvents _events = null!;

    private ILockProvider Locks => _store.GetRequiredService<ILockProvider>();

    private ILockAdministration Administration => _store.GetRequiredService<ILockAdministration>();

    public async ValueTask InitializeAsync()
    {
        var services = new ServiceCollection().AddSingleton<TimeProvider>(_time);
        services.AddInMemoryLocking();
        _store = services.BuildServiceProvider();
        _service = await TestService.StartAsync(); // It provides the metrics and the observers.
        _measurements = new Measurements(_service.Services.GetRequiredService<IMeterFactory>());
        _lossDetector = new LossDetector(_time);
        _events = ActivatorUtilities.CreateInstance<LockEvents>(_service.Services, _replicas, _lossDetector);
        await PollAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _measurements.Dispose();
        await _service.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Abandoned_lease_is_reported_as_lost_only_once()
    {
        var lease = await AcquireAndReportAsync();
        _time.Advance(Ttl);
        await PollAsync();
        _lossDetector.CollectLost().ShouldBeEmpty();

        CollectLossReasonsAfterGrace().ShouldBe(["expired"]);

        // A later 410 response for the same lease must not report it again.
        _events.ReportGone(lease);
        CollectLossReasonsAfterGrace().ShouldBeEmpty();
    }

    [Fact]
    public async Task Release_is_not_a_loss_when_its_message_arrives_after_the_next_acquisition_and_a_410()
    {
        var lease = await AcquireAndReportAsync();

        // Renew the lease after 29 seconds and release it after 40, which is past its original expiry. Another instance reports the release later.
        _time.Advance(Ttl - TimeSpan.FromSeconds(1));
        await lease.RenewAsync();
        _time.Advance(TimeSpan.FromSeconds(11));
        await lease.ReleaseAsync();
        var released = CreateEvent(LockEventType.Released, lease);

        await AcquireAndReportAsync();
        _events.ReportGone(lease);
        _time.Advance(TimeSpan.FromSeconds(2));
        _lossDetector.CollectLost().ShouldBeEmpty();
        _replicas.OnReceived!(released);

        CollectLossReasonsAfterGrace().ShouldBeEmpty();
        _measurements.Values("redislocking.hold.duration", MutexTag).ShouldBe([40]);

        // A much later 410 response isn't a loss either.
        _time.Advance(TimeSpan.FromDays(1));
        _events.ReportGone(lease);
        CollectLossReasonsAfterGrace().ShouldBeEmpty();
    }

    [Fact]
    public async Task Late_acquisition_message_does_not_remove_the_next_lease()
    {
        var first = await AcquireAsync(Locks.Mutex("a"));
        await first.ReleaseAsync();
        var next = await AcquireAndReportAsync();

        _replicas.OnReceived!(CreateEvent(LockEventType.Granted, first));
        _replicas.OnReceived!(CreateEvent(LockEventType.Released, first));

        _measurements.Sum("redislocking.leases.held", MutexTag).ShouldBe(1);
        _time.Advance(Ttl);
        await PollAsync();
        _time.Advance(LossDetector.GracePeriod);
        _lossDetector.CollectLost().ShouldHaveSingleItem().Id.ShouldBe(next.LeaseId);
    }

    [Fact]
    public async Task Late_force_release_message_affects_only_the_previous_lease()
    {
        var lease = await AcquireAndReportAsync();
        var forced = await Administration.ForceReleaseAsync("a");
        await AcquireAndReportAsync();

        _replicas.OnReceived!(new LockEvent(LockEventType.Forced, "a", _time.GetUtcNow(), Token: forced!.FencingToken));

        _time.Advance(LossDetector.GracePeriod);
        _lossDetector.CollectLost().ShouldBe([new LostLease(lease.LeaseId, "a", Owner: null, "forced")]);
        _measurements.Sum("redislocking.leases.held", MutexTag).ShouldBe(1);
    }

    [Fact]
    public async Task Lease_that_disappears_early_is_lost_only_if_its_client_gets_410()
    {
        var lease = await AcquireAndReportAsync();

        // No release is reported, so the lease appears to have vanished before its expiry.
        await lease.ReleaseAsync();
        await PollAsync();
        CollectLossReasonsAfterGrace().ShouldBeEmpty();

        _events.ReportGone(lease);

        CollectLossReasonsAfterGrace().ShouldBe(["refused"]);
    }

    [Fact]
    public async Task Detached_lease_of_an_application_is_not_reported_as_lost()
    {
        var lease = await AcquireAsync(Locks.Mutex("a"));
        _time.Advance(TimeSpan.FromSeconds(2));
        await PollAsync();
        _measurements.Sum("redislocking.leases.held", MutexTag).ShouldBe(1);

        await lease.ReleaseAsync();
        _time.Advance(Ttl);
        await PollAsync();

        CollectLossReasonsAfterGrace().ShouldBeEmpty();
        _measurements.Sum("redislocking.leases.held", MutexTag).ShouldBe(0);
    }

    [Fact]
    public async Task Remaining_MinHold_is_not_counted_as_a_held_or_lost_lease()
    {
        var lease = await AcquireAsync(Locks.Mutex("a", new LeaseOptions { MinHold = TimeSpan.FromMinutes(5), Owner = "released-by-hand" }));
        _events.Report(CreateEvent(LockEventType.Granted, lease));
        _measurements.Sum("redislocking.leases.held", MutexTag).ShouldBe(1);
        await lease.ReleaseAsync();
        _events.ReportReleased(lease, _time.GetUtcNow());

        _time.Advance(Ttl);
        await PollAsync();
        _measurements.Sum("redislocking.leases.held", MutexTag).ShouldBe(0);
        var forced = await Administration.ForceReleaseAsync("a");
        _events.Report(new LockEvent(LockEventType.Forced, "a", _time.GetUtcNow(), Token: forced!.FencingToken));

        CollectLossReasonsAfterGrace().ShouldBeEmpty();
        _service.Services.GetRequiredService<EventHistory>().GetEvents("a").Select(lockEvent => lockEvent.Type)
            .ShouldBe([LockEventType.Forced, LockEventType.Released, LockEventType.Granted]);
    }

    [Fact]
    public async Task Lease_acquired_before_a_restart_is_reported_as_lost_on_expiry()
    {
        await AcquireAsync(Locks.Mutex("a"));

        // A new LockEvents object simulates the restart.
        _events = ActivatorUtilities.CreateInstance<LockEvents>(_service.Services, _replicas, _lossDetector);
        await PollAsync();

        _time.Advance(Ttl);
        await PollAsync();

        CollectLossReasonsAfterGrace().ShouldBe(["expired"]);
    }

    [Fact]
    public async Task Lease_that_expired_before_the_instance_started_is_reported_as_lost()
    {
        var lease = await AcquireAsync(Locks.Mutex("a"));
        _time.Advance(Ttl);

        _events.ReportGone(lease);

        CollectLossReasonsAfterGrace().ShouldBe(["expired"]);
    }

    [Fact]
    public async Task Held_lease_count_includes_holders_that_a_poll_does_not_list()
    {
        const string SemaphoreTag = "redislocking.lock.kind=semaphore";
        const int Holders = ILockAdministration.MaxHolders + 7;
        for (var number = 0; number < Holders; number++)
            await AcquireAsync(Locks.Semaphore("s", Holders));

        _time.Advance(TimeSpan.FromSeconds(2));
        await PollAsync();
        _measurements.Sum("redislocking.leases.held", SemaphoreTag).ShouldBe(Holders);
        _events.StopPolling((await Administration.ListAsync()).Locks);
        _measurements.Sum("redislocking.leases.held", SemaphoreTag).ShouldBe(Holders);
        _time.Advance(Ttl);
        await PollAsync();
        _measurements.Sum("redislocking.leases.held", SemaphoreTag).ShouldBe(0);
    }

    [Fact]
    public async Task Lease_that_a_poll_finds_is_reported_with_its_acquisition_time()
    {
        _time.Advance(TimeSpan.FromSeconds(5));
        var acquiredAt = _time.GetUtcNow();
        await AcquireAsync(Locks.Mutex("a"));
        _time.Advance(TimeSpan.FromSeconds(20));

        await PollAsync();

        _service.Services.GetRequiredService<EventHistory>().GetEvents("a").ShouldHaveSingleItem().At.ShouldBe(acquiredAt, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task Acquisition_is_reported_once_if_the_first_poll_finds_the_lease_before_its_message_arrives()
    {
        // The setup has already polled, so start with a new instance.
        _events = ActivatorUtilities.CreateInstance<LockEvents>(_service.Services, _replicas, _lossDetector);
        using var subscription = _service.Services.GetRequiredService<EventFeed>().TrySubscribe(_ => true)!;
        var lease = await AcquireAsync(Locks.Mutex("a"));
        await PollAsync();

        _replicas.OnReceived!(CreateEvent(LockEventType.Granted, lease));
        _replicas.OnReceived!(CreateEvent(LockEventType.Granted, lease));

        subscription.Events.Count.ShouldBe(1);
    }

    private async Task<IDetachedLease> AcquireAsync(IDistributedLock target) => Locks.Attach((await target.TryAcquireDetachedAsync(TimeSpan.Zero))!);

    private async Task<IDetachedLease> AcquireAndReportAsync()
    {
        var lease = await AcquireAsync(Locks.Mutex("a"));
        _events.Report(CreateEvent(LockEventType.Granted, lease));
        return lease;
    }

    private LockEvent CreateEvent(LockEventType type, IDetachedLease lease) =>
        new(type, lease.Name.Value, _time.GetUtcNow(), LockForm.Mutex, lease.LeaseId, Token: lease.FencingToken, ExpiresIn: Ttl.TotalSeconds);

    // Advance the time first, because a poll proves nothing about a lease that was acquired at the same instant.
    private async Task PollAsync()
    {
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _events.ApplyPoll((await Administration.ListAsync()).Locks, _time.GetUtcNow(), _time.GetUtcNow());
    }

    private IEnumerable<string> CollectLossReasonsAfterGrace()
    {
        _time.Advance(LossDetector.GracePeriod);
        return _lossDetector.CollectLost().Select(lease => lease.Reason);
    }
}
