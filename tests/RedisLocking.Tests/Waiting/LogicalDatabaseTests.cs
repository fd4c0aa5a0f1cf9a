using RedisLocking.Tests.DetachedLeases;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Tests two logical databases on one server that use the same key prefix and lock names. Their keys are separate, but Redis delivers every message
/// to the clients of both.
/// </summary>
[Tier.Redis]
public sealed class LogicalDatabaseTests : DedicatedRedisTestBase
{
    private const string Name = "order:42";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // Renewals occur every 20 minutes, so a holder that detects the loss sooner must have been notified.
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    private readonly ManualTime _time = new();

    private Peer _staging = null!;
    private Peer _production = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _staging = DisposeAfterTest(await OpenAsync(database: 1));
        _production = DisposeAfterTest(await OpenAsync(database: 2));
    }

    [Fact]
    public async Task Release_wakes_only_the_waiter_in_its_own_database()
    {
        var stagingHolder = await _staging.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var productionHolder = await _production.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var waiter = await OpenAsync(database: 2, _time); // With a frozen clock, only a message can serve it.
        var waiting = waiter.Locks.Mutex(Name).AcquireAsync(LongWait).AsTask();
        await waiter.UntilJoinedAsync();

        (await stagingHolder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await _production.Locks.Administration.FindAsync(Name).WithTestTimeout())!.Waiters.ShouldBe(1);
        waiting.IsCompleted.ShouldBeFalse();

        (await productionHolder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var next = await waiting.WithTestTimeout();
        waiter.CountHandoffs("remote").ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Forced_release_revokes_only_the_lease_in_its_own_database(string kind)
    {
        await using var stagingHolder = await _staging.Locks.CreateLock(kind, Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var productionHolder = await _production.Locks.CreateLock(kind, Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await _staging.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout()).ShouldNotBeNull();

        await stagingHolder.Lost.WaitForCancellationAsync();
        await DrainProductionMessagesAsync();
        productionHolder.ThrowIfLost();
        (await _production.Locks.Administration.FindAsync(Name).WithTestTimeout()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Election_is_led_and_observed_only_in_its_own_database()
    {
        await using var stagingLeader = await _staging.Locks.Election(Name).CampaignAsync("staged").WithTestTimeout();
        await using var productionLeader = await _production.Locks.Election(Name).CampaignAsync("real").WithTestTimeout();
        await using var changes = _production.Locks.Election(Name).ObserveAsync().GetAsyncEnumerator();
        (await changes.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();
        changes.Current.Leader!.Value.ShouldBe("real");

        await stagingLeader.ProclaimAsync("staged again").AsTask().WithTestTimeout();
        await _staging.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout();
        await stagingLeader.Lost.WaitForCancellationAsync();
        await DrainProductionMessagesAsync();
        productionLeader.ThrowIfLost();
        await productionLeader.ProclaimAsync("real again").AsTask().WithTestTimeout();

        (await changes.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();
        changes.Current.Leader!.Value.ShouldBe("real again");
    }

    [Fact]
    [Tier.System]
    public async Task Closing_a_session_affects_only_its_own_database()
    {
        var stagingSession = await _staging.Locks.OpenSessionAsync(Ttl).AsTask().WithTestTimeout();
        await using var productionSession = await _production.Locks.OpenSessionAsync(Ttl).AsTask().WithTestTimeout();
        await using var staging42 = await stagingSession.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var staging43 = await stagingSession.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var production42 = await productionSession.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var production43 = await productionSession.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await _staging.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout();
        (await stagingSession.CloseAsync().AsTask().WithTestTimeout()).ShouldBeTrue();

        await DrainProductionMessagesAsync();
        production42.ThrowIfLost();
        production43.ThrowIfLost();
        productionSession.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    /// <summary>Waits until production has received a new forced release, and therefore all previous ones.</summary>
    private async Task DrainProductionMessagesAsync()
    {
        await using var last = await _production.Locks.Mutex("last").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await _production.Locks.Administration.ForceReleaseAsync("last").WithTestTimeout();
        await last.Lost.WaitForCancellationAsync();
    }

    private Task<Peer> OpenAsync(int database, ManualTime? time = null) => Peer.OpenAsync(
        Server,
        configure: options =>
        {
            options.ConnectionString += $",defaultDatabase={database}";
            options.Ttl = Ttl;
        },
        time: time);
}
