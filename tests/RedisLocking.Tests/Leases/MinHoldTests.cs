using RedisLocking.Core.Locks;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Tests.DetachedLeases;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that the remainder of a minimum hold time is stored in Redis, and that lost, delayed, or duplicate calls don't change it.</summary>
[Tier.Redis]
public sealed class MinHoldTests : UnansweredTests
{
    private const string Key = "locks:{job}";
    private const string Released = "/released-";

    // Shorter than the TTL, so that the expiration time distinguishes the MinHold remainder from the lease.
    private static readonly LeaseOptions TenMinutes = new() { MinHold = TimeSpan.FromMinutes(10) };

    [Theory]
    [MemberData(nameof(KindsOfLocks.All), MemberType = typeof(KindsOfLocks))]
    public async Task Late_calls_under_the_id_of_the_lease_neither_stretch_nor_cut_the_rest(string kind)
    {
        var lease = await Peer.Locks.LockAs(kind, "job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithPatience();
        await lease.DisposeAsync();
        var scripts = kind == "mutex" ? MutexScripts.All : PermitScripts.All;
        var id = lease.LeaseId;
        var hour = "3600000";
        string[] onLock = ["3", Key, $"{Key}:queue", "locks:token"];
        string[][] calls =
        [
            [scripts.Renew.Text, "1", Key, hour, id],
            [scripts.Extend.Text, .. onLock, id, hour, "1"],
            [scripts.LeaveAt.Text, .. onLock, id, "1000", "locks:wake:", LeaseIdText.Released(id), hour, "0"],
            [scripts.Leave.Text, .. onLock, id, "1000", "locks:wake:"],
            [scripts.Release.Text, "3", "locks:token", Key, $"{Key}:queue", "1000", "locks:wake:", id],
        ];

        foreach (var call in calls)
        {
            await Server.CliAsync(["EVAL", .. call]);
            await ShouldKeepTheRestAsync();
        }
    }

    [Theory]
    [Tier.System]
    [InlineData("mutex", false)]
    [InlineData("permit", false)]
    [InlineData("mutex", true)]
    public async Task A_release_that_is_lost_is_repeated_with_the_rest(string kind, bool isDetached)
    {
        var lease = await Peer.Locks.LockAs(kind, "job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithPatience();
        var detached = isDetached ? Peer.Locks.Attach(await lease.DetachAsync().WithPatience()) : null;
        var lost = Peer.Network.DetainNextRequestContaining(Released);

        await Should.ThrowAsync<LockUnavailableException>(() => (detached?.ReleaseAsync() ?? lease.ReleaseAsync()).WithPatience());

        await Eventually.BecomesTrueAsync(() => Peer.Locks.Sweeping == 0, "the release was retried");
        await ShouldKeepTheRestAsync();
        await lost.DeliverAsync().WithPatience();
        await ShouldKeepTheRestAsync();
    }

    [Fact]
    public async Task It_outlasts_a_provider_that_is_closed_right_after_a_release_in_the_background()
    {
        var locks = Providers.Open(Server, options => options.ReleaseInBackground = true);
        await locks.Mutex("job", TenMinutes).RunAsync((_, _) => Task.CompletedTask).WithPatience();

        await locks.DisposeAsync();

        await ShouldKeepTheRestAsync();
    }

    [Fact]
    public async Task A_holder_that_releases_because_its_provider_closes_keeps_it()
    {
        var locks = Providers.Open(Server);
        var lease = await locks.Mutex("job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithPatience();
        var closing = locks.DisposeAsync().AsTask();
        await lease.Lost.CancelledAsync();

        await lease.DisposeAsync();

        await closing.WithPatience();
        await ShouldKeepTheRestAsync();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("permit")]
    [NotOnGarnet]
    public async Task A_server_at_its_memory_limit_keeps_the_rest(string kind)
    {
        var lease = await Peer.Locks.LockAs(kind, "job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithPatience();
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");

        (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();

        await Server.CliAsync("CONFIG", "SET", "maxmemory", "0");
        await ShouldKeepTheRestAsync();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Several_locks_that_get_no_handle_keep_nothing()
    {
        // Only detaching the permit needs ZSCORE, so Redis rejects it after both locks have been acquired.
        var both = Peer.Locks.AllOf(Peer.Locks.Mutex("job", TenMinutes), Peer.Locks.Semaphore("other", 1, TenMinutes));
        await Server.CliAsync("ACL", "SETUSER", "default", "-zscore");

        await Should.ThrowAsync<LockUnavailableException>(() => both.TryAcquireDetachedAsync(TimeSpan.Zero).WithPatience());

        await Server.CliAsync("ACL", "SETUSER", "default", "+zscore");
        (await Server.CliAsync("GET", "locks:token")).Text.ShouldNotBeNull("the locks were granted");
        (await Others.Locks.Administration.FindAsync("job").WithPatience()).ShouldBeNull();
    }

    [Fact]
    public async Task A_crash_would_free_the_lock_after_its_TTL()
    {
        await using var lease = await Peer.Locks.Mutex("job", TenMinutes with { Ttl = TimeSpan.FromMinutes(1) }).AcquireAsync(TimeSpan.Zero).WithPatience();

        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(1, 60_000);
    }

    [Fact]
    public async Task A_token_that_is_ahead_of_the_clock_does_not_stretch_the_rest_of_a_handle()
    {
        await Server.CliAsync("SET", "locks:token", "8000000000000000");
        var handle = await Peer.Locks.Mutex("job", TenMinutes).TryAcquireDetachedAsync(TimeSpan.Zero).WithPatience();

        await Others.Locks.Attach(handle!).ReleaseAsync().WithPatience();

        await ShouldKeepTheRestAsync();
    }

    [Fact]
    public async Task The_rest_of_a_permit_does_not_shorten_another_holder()
    {
        await using var other = await Peer.Locks.Semaphore("job", 2).AcquireAsync(TimeSpan.Zero).WithPatience();

        await Peer.Locks.Semaphore("job", 2, TenMinutes).RunAsync((_, _) => Task.CompletedTask).WithPatience();

        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeGreaterThan((long)(Ttl / 2).TotalMilliseconds);
    }

    [Fact]
    public async Task A_transaction_of_the_released_lease_is_not_executed()
    {
        await using var client = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(
            $"{Server.ConnectionString},connectTimeout=30000,asyncTimeout=30000");
        var lease = await Peer.Locks.Mutex("job", TenMinutes).AcquireAsync(TimeSpan.Zero).WithPatience();
        var transaction = client.GetDatabase().CreateTransaction();
        await lease.GuardAsync(transaction);
        _ = transaction.StringSetAsync("report", "late");

        await lease.DisposeAsync();

        (await transaction.ExecuteAsync()).ShouldBeFalse();
    }

    private async Task ShouldKeepTheRestAsync()
    {
        var rest = (await Others.Locks.Administration.FindAsync("job").WithPatience()).ShouldNotBeNull().Holders.ShouldHaveSingleItem();
        rest.LeaseId.ShouldContain(Released);
        rest.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(8), TimeSpan.FromMinutes(10) + TimeSpan.FromMilliseconds(1));
        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(480_000, 600_001);
    }
}
