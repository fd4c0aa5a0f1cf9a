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
    private const string Mutex = "redislocking.lock.kind=mutex";

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly NoReplicas _replicas = new();
    private ServiceProvider _store = null!;
    private TestService _service = null!;
    private Measurements _measured = null!;
    private LostLeases _lost = null!;
    private LockEvents _events = null!;

    private ILockProvider Locks => _store.GetRequiredService<ILockProvider>();

    private ILockAdministration Administration => _store.GetRequiredService<ILockAdministration>();

    public async ValueTask InitializeAsync()
    {
        var services = new ServiceCollection().AddSingleton<TimeProvider>(_time);
        services.AddInMemoryLocking();
        _store = services.BuildServiceProvider();
        _service = await TestService.StartAsync(); // It provides the metrics and the observers.
        _measured = new Measurements(_service.Services.GetRequiredService<IMeterFactory>());
        _lost = new LostLeases(_time);
        _events = ActivatorUtilities.CreateInstance<LockEvents>(_service.Services, _replicas, _lost);
        await PollAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _measured.Dispose();
        await _service.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task A_client_that_never_comes_back_has_lost_its_lease_and_does_not_lose_it_again()
    {
        var lease = await GrantAsync();
        _time.Advance(Ttl);
        await PollAsync();
        _lost.Decide().ShouldBeEmpty();

        ReasonsAfterGrace().ShouldBe(["expired"]);
        _events.ReportMissed(lease);
        ReasonsAfterGrace().ShouldBeEmpty();
    }

    [Fact]
    public async Task A_release_whose_message_comes_after_the_next_grant_and_a_410_is_no_loss()
    {
        var lease = await GrantAsync();
        _time.Advance(Ttl - TimeSpan.FromSeconds(1));
        await lease.RenewAsync();
        _time.Advance(TimeSpan.FromSeconds(11));
        await lease.ReleaseAsync();
        var released = EventOf(LockEventType.Released, lease);

        await GrantAsync();
        _events.ReportMissed(lease);
        _time.Advance(TimeSpan.FromSeconds(2));
        _lost.Decide().ShouldBeEmpty();
        _replicas.OnReceived!(released);

        ReasonsAfterGrace().ShouldBeEmpty();
        _measured.Values("redislocking.hold.duration", Mutex).ShouldBe([40]);
        _time.Advance(TimeSpan.FromDays(1));
        _events.ReportMissed(lease);
        ReasonsAfterGrace().ShouldBeEmpty();
    }

    [Fact]
    public async Task A_grant_whose_message_comes_after_the_next_grant_does_not_end_the_next_lease()
    {
        var first = await TakeAsync(Locks.Mutex("a"));
        await first.ReleaseAsync();
        var next = await GrantAsync();

        _replicas.OnReceived!(EventOf(LockEventType.Granted, first));
        _replicas.OnReceived!(EventOf(LockEventType.Released, first));

        _measured.Sum("redislocking.leases.held", Mutex).ShouldBe(1);
        _time.Advance(Ttl);
        await PollAsync();
        _time.Advance(LostLeases.Grace);
        _lost.Decide().ShouldHaveSingleItem().Id.ShouldBe(next.LeaseId);
    }

    [Fact]
    public async Task A_forced_release_whose_message_comes_after_the_next_grant_costs_only_the_earlier_lease()
    {
        var lease = await GrantAsync();
        var forced = await Administration.ForceReleaseAsync("a");
        await GrantAsync();

        _replicas.OnReceived!(new LockEvent(LockEventType.Forced, "a", _time.GetUtcNow(), Token: forced!.FencingToken));

        _time.Advance(LostLeases.Grace);
        _lost.Decide().ShouldBe([new LostLease(lease.LeaseId, "a", Owner: null, "forced")]);
        _measured.Sum("redislocking.leases.held", Mutex).ShouldBe(1);
    }

    [Fact]
    public async Task A_lease_that_ends_early_is_lost_only_if_its_client_misses_it()
    {
        var lease = await GrantAsync();
        await lease.ReleaseAsync();
        await PollAsync();
        ReasonsAfterGrace().ShouldBeEmpty();

        _events.ReportMissed(lease);

        ReasonsAfterGrace().ShouldBe(["refused"]);
    }

    [Fact]
    public async Task The_end_of_an_applications_detached_lease_is_no_loss_because_nothing_reports_its_release()
    {
        var lease = await TakeAsync(Locks.Mutex("a"));
        _time.Advance(TimeSpan.FromSeconds(2));
        await PollAsync();
        _measured.Sum("redislocking.leases.held", Mutex).ShouldBe(1);

        await lease.ReleaseAsync();
        _time.Advance(Ttl);
        await PollAsync();

        ReasonsAfterGrace().ShouldBeEmpty();
        _measured.Sum("redislocking.leases.held", Mutex).ShouldBe(0);
    }

    [Fact]
    public async Task The_rest_of_a_MinHold_is_no_lease_even_if_it_is_forced()
    {
        var lease = await TakeAsync(Locks.Mutex("a", new LeaseOptions { MinHold = TimeSpan.FromMinutes(5), Owner = "released-by-hand" }));
        _events.Report(EventOf(LockEventType.Granted, lease));
        _measured.Sum("redislocking.leases.held", Mutex).ShouldBe(1);
        await lease.ReleaseAsync();
        _events.ReportReleased(lease, _time.GetUtcNow());

        _time.Advance(Ttl);
        await PollAsync();
        _measured.Sum("redislocking.leases.held", Mutex).ShouldBe(0);
        var forced = await Administration.ForceReleaseAsync("a");
        _events.Report(new LockEvent(LockEventType.Forced, "a", _time.GetUtcNow(), Token: forced!.FencingToken));

        ReasonsAfterGrace().ShouldBeEmpty();
        _service.Services.GetRequiredService<EventHistory>().Of("a").Select(one => one.Type)
            .ShouldBe([LockEventType.Forced, LockEventType.Released, LockEventType.Granted]);
    }

    [Fact]
    public async Task A_holder_that_crashes_after_a_deployment_has_lost_its_lease()
    {
        await TakeAsync(Locks.Mutex("a"));
        _events = ActivatorUtilities.CreateInstance<LockEvents>(_service.Services, _replicas, _lost);
        await PollAsync();

        _time.Advance(Ttl);
        await PollAsync();

        ReasonsAfterGrace().ShouldBe(["expired"]);
    }

    [Fact]
    public async Task A_missed_lease_that_ended_before_this_replica_started_is_lost()
    {
        var lease = await TakeAsync(Locks.Mutex("a"));
        _time.Advance(Ttl);

        _events.ReportMissed(lease);

        ReasonsAfterGrace().ShouldBe(["expired"]);
    }

    [Fact]
    public async Task Leases_count_as_held_although_a_poll_does_not_list_or_follow_them_all()
    {
        const string Semaphore = "redislocking.lock.kind=semaphore";
        const int Holders = ILockAdministration.MaxHolders + 7;
        for (var number = 0; number < Holders; number++)
            await TakeAsync(Locks.Semaphore("s", Holders));

        _time.Advance(TimeSpan.FromSeconds(2));
        await PollAsync();
        _measured.Sum("redislocking.leases.held", Semaphore).ShouldBe(Holders);
        _events.GiveUpLooking((await Administration.ListAsync()).Locks);
        _measured.Sum("redislocking.leases.held", Semaphore).ShouldBe(Holders);
        _time.Advance(Ttl);
        await PollAsync();
        _measured.Sum("redislocking.leases.held", Semaphore).ShouldBe(0);
    }

    private async Task<IDetachedLease> TakeAsync(IDistributedLock one) => Locks.Attach((await one.TryAcquireDetachedAsync(TimeSpan.Zero))!);

    private async Task<IDetachedLease> GrantAsync()
    {
        var lease = await TakeAsync(Locks.Mutex("a"));
        _events.Report(EventOf(LockEventType.Granted, lease));
        return lease;
    }

    private LockEvent EventOf(LockEventType type, IDetachedLease lease) =>
        new(type, lease.Name.Value, _time.GetUtcNow(), LockForm.Mutex, lease.LeaseId, Token: lease.FencingToken, ExpiresIn: Ttl.TotalSeconds);

    // Advance the time first, because a poll proves nothing about a lease that was acquired at the same instant.
    private async Task PollAsync()
    {
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _events.Look((await Administration.ListAsync()).Locks, _time.GetUtcNow(), _time.GetUtcNow());
    }

    private IEnumerable<string> ReasonsAfterGrace()
    {
        _time.Advance(LostLeases.Grace);
        return _lost.Decide().Select(lease => lease.Reason);
    }
}
