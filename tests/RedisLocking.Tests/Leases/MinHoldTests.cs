using RedisLocking.Core.Locks;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Tests.DetachedLeases;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that the remainder of a minimum hold time is stored in Redis, and that lost, delayed, or duplicate calls don't change it.</summary>
[Tier.Redis]
public sealed class MinHoldTests : LostReplyTestBase
{
    private const string Key = "locks:{job}";
    private const string ReleasedMarker = "/released-";

    // Shorter than the TTL, so that the expiration time distinguishes the MinHold remainder from the lease.
    private static readonly LeaseOptions TenMinutes = new() { MinHold = TimeSpan.FromMinutes(10) };

    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Delayed_calls_with_the_lease_ID_do_not_change_the_MinHold_remainder(string kind)
    {
        var lease = await Peer.Locks.CreateLock(kind, "job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await lease.DisposeAsync();
        var scripts = kind == "mutex" ? MutexScripts.Default : PermitScripts.Default;
        var id = lease.LeaseId;
        var hourInMilliseconds = "3600000";
        string[] keyArguments = ["3", Key, $"{Key}:queue", "locks:token"];

        // Call each script with the ID of the released lease. "1000" is the handoff window in milliseconds.
        string[][] calls =
        [
            [scripts.Renew.Text, "1", Key, hourInMilliseconds, id],
            [scripts.Extend.Text, .. keyArguments, id, hourInMilliseconds, "1"],
            [scripts.ReleaseWithMinHold.Text, .. keyArguments, id, "1000", "locks:wake:", LeaseIdText.ToReleasedId(id), hourInMilliseconds, "0"],
            [scripts.Leave.Text, .. keyArguments, id, "1000", "locks:wake:"],
            [scripts.Release.Text, "3", "locks:token", Key, $"{Key}:queue", "1000", "locks:wake:", id],
        ];

        foreach (var call in calls)
        {
            await Server.CliAsync(["EVAL", .. call]);
            await ShouldKeepRemainderAsync();
        }
    }

    [Theory]
    [Tier.System]
    [InlineData("mutex", false)]
    [InlineData("permit", false)]
    [InlineData("mutex", true)]
    public async Task Lost_release_is_retried_with_the_MinHold_remainder(string kind, bool isDetached)
    {
        var lease = await Peer.Locks.CreateLock(kind, "job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = isDetached ? Peer.Locks.Attach(await lease.DetachAsync().WithTestTimeout()) : null;
        await Peer.Network.RefuseConnectionsAsync();
        var lostRelease = Peer.Network.DetainNextRequestContaining(ReleasedMarker);

        await Should.ThrowAsync<LockUnavailableException>(() => (detached?.ReleaseAsync() ?? lease.ReleaseAsync()).WithTestTimeout());

        Peer.Network.AcceptConnections();
        await Eventually.BecomesTrueAsync(() => Peer.Locks.SweepCount == 0, "the release was retried");
        await ShouldKeepRemainderAsync();
        await lostRelease.DeliverAsync().WithTestTimeout();
        await ShouldKeepRemainderAsync();
    }

    [Fact]
    public async Task MinHold_survives_closing_the_provider_right_after_a_background_release()
    {
        var locks = Providers.Open(Server, options => options.ReleaseInBackground = true);
        await locks.Mutex("job", TenMinutes).RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        await locks.DisposeAsync();

        await ShouldKeepRemainderAsync();
    }

    [Fact]
    public async Task MinHold_applies_when_the_holder_releases_because_its_provider_closes()
    {
        var locks = Providers.Open(Server);
        var lease = await locks.Mutex("job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var closing = locks.DisposeAsync().AsTask();
        await lease.Lost.WaitForCancellationAsync();

        await lease.DisposeAsync();

        await closing.WithTestTimeout();
        await ShouldKeepRemainderAsync();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("permit")]
    [NotOnGarnet]
    public async Task MinHold_applies_on_a_server_at_its_memory_limit(string kind)
    {
        var lease = await Peer.Locks.CreateLock(kind, "job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");

        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await Server.CliAsync("CONFIG", "SET", "maxmemory", "0");
        await ShouldKeepRemainderAsync();
    }

    [Fact]
    [NotOnGarnet]
    public async Task MinHold_does_not_apply_when_detaching_multiple_locks_fails()
    {
        // Only detaching the permit needs ZSCORE, so Redis rejects it after both locks have been acquired.
        var both = Peer.Locks.AllOf(Peer.Locks.Mutex("job", TenMinutes), Peer.Locks.Semaphore("other", 1, TenMinutes));
        await Server.CliAsync("ACL", "SETUSER", "default", "-zscore");

        await Should.ThrowAsync<LockUnavailableException>(() => both.TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout());

        await Server.CliAsync("ACL", "SETUSER", "default", "+zscore");
        (await Server.CliAsync("GET", "locks:token")).Text.ShouldNotBeNull("the locks were granted");
        (await Others.Locks.Administration.FindAsync("job").WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task MinHold_does_not_extend_the_TTL_of_a_held_lock()
    {
        await using var lease = await Peer.Locks.Mutex("job", TenMinutes with { Ttl = TimeSpan.FromMinutes(1) }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(1, 60_000);
    }

    [Fact]
    public async Task Token_that_is_ahead_of_the_clock_does_not_extend_the_MinHold_of_a_handle()
    {
        // A handle measures its MinHold from its fencing token, so move the token counter far ahead of the clock.
        await Server.CliAsync("SET", "locks:token", "8000000000000000");
        var handle = await Peer.Locks.Mutex("job", TenMinutes).TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();

        await Others.Locks.Attach(handle!).ReleaseAsync().WithTestTimeout();

        await ShouldKeepRemainderAsync();
    }

    [Fact]
    public async Task MinHold_of_a_permit_does_not_shorten_the_lease_of_another_holder()
    {
        await using var other = await Peer.Locks.Semaphore("job", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await Peer.Locks.Semaphore("job", 2, TenMinutes).RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();

        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeGreaterThan((long)(Ttl / 2).TotalMilliseconds);
    }

    [Fact]
    public async Task Guarded_transaction_of_a_released_lease_is_not_executed_during_MinHold()
    {
        await using var client = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(
            $"{Server.ConnectionString},connectTimeout=30000,asyncTimeout=30000");
        var lease = await Peer.Locks.Mutex("job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var transaction = client.GetDatabase().CreateTransaction();
        await lease.GuardAsync(transaction);
        _ = transaction.StringSetAsync("report", "late");

        await lease.DisposeAsync();

        (await transaction.ExecuteAsync()).ShouldBeFalse();
    }

    private async Task ShouldKeepRemainderAsync()
    {
        var remainder = (await Others.Locks.Administration.FindAsync("job").WithTestTimeout()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();
        remainder.LeaseId.ShouldContain(ReleasedMarker);
        remainder.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(8), TimeSpan.FromMinutes(10) + TimeSpan.FromMilliseconds(1));
        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(480_000, 600_001);
    }
}
