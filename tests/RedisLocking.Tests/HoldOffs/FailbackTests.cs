using RedisLocking.TestSupport;

namespace RedisLocking.Tests.HoldOffs;

/// <summary>Tests a failback: server A becomes a replica of B, loses the writes that B never received, and is promoted again with the same run ID.</summary>
[Tier.System]
public sealed class FailbackTests : IAsyncLifetime
{
    private static readonly RedisServerOptions QuickSync = new() { ExtraArguments = ["--repl-diskless-sync-delay", "0"] };

    private RedisServer _a = null!;
    private RedisServer _b = null!;

    public async ValueTask InitializeAsync()
    {
        _a = await RedisServer.StartAsync(QuickSync);
        _b = await RedisServer.StartAsync(QuickSync);
    }

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Server_that_is_promoted_again_grants_no_locks_until_the_hold_off_expires(bool isOtherServerUsed)
    {
        await using var locks = Open(_a);
        await locks.InitializeAsync().WithTestTimeout();
        await TakeOverAsync(_b, from: _a);
        await using var unreplicatedLease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // An acquire attempt on B writes B's own hold-off marker, which A then replicates.
        if (isOtherServerUsed)
            await ShouldBeHeldOffAsync(_b);

        await TakeOverAsync(_a, from: _b);

        await ShouldBeHeldOffAsync(_a);
        (await _a.CliAsync("EXISTS", "locks:token:member")).Number.ShouldBe(0, "earlier releases check only this key");

        // After the hold-off, the first call admits the server. The second verifies that it remains a member.
        await ExpireHoldOffAsync(_a);
        await AcquireAndReleaseAsync(_a);
        await AcquireAndReleaseAsync(_a);
    }

    [Fact]
    public async Task Hold_off_that_expired_before_the_failover_does_not_apply_after_the_failback()
    {
        // The first attempt on an unused server starts a hold-off. B then replicates A's expired marker, before a call admits A.
        await ShouldBeHeldOffAsync(_a);
        await ExpireHoldOffAsync(_a);
        await TakeOverAsync(_b, from: _a);
        await AcquireAndReleaseAsync(_a);

        await TakeOverAsync(_a, from: _b);

        await ShouldBeHeldOffAsync(_a);
    }

    [Fact]
    public async Task New_replication_ID_without_a_promotion_does_not_start_a_hold_off()
    {
        await TakeOverAsync(_a, from: _b);
        await using var locks = Open(_a);
        await locks.InitializeAsync().WithTestTimeout();
        var idAfterPromotion = await GetReplicationFieldAsync(_a, "master_replid");

        // A primary without replicas changes its replication ID when it frees its backlog.
        await _a.CliAsync("CONFIG", "SET", "repl-backlog-ttl", "1");
        await Eventually.BecomesTrueAsync(async () => await GetReplicationFieldAsync(_a, "master_replid") != idAfterPromotion, "the backlog is freed");
        await AcquireAndReleaseAsync(_a);

        // It changes the ID again when a replica connects and it creates a new backlog.
        var idAfterBacklogFreed = await GetReplicationFieldAsync(_a, "master_replid");
        await ReplicateAsync(_b, _a);
        (await GetReplicationFieldAsync(_a, "master_replid")).ShouldNotBe(idAfterBacklogFreed);
        await AcquireAndReleaseAsync(_a);
    }

    [Fact]
    public async Task Promoted_server_that_an_earlier_release_admitted_continues_to_grant_locks()
    {
        await TakeOverAsync(_a, from: _b);
        var runId = RedisInfo.ParseFields(await _a.CliAsync("INFO", "server"))["run_id"];
        await AdmitAsEarlierReleaseAsync(_a, runId);

        await AcquireAndReleaseAsync(_a);

        (await _a.CliAsync("GET", "locks:token:member")).Text.ShouldBe(runId);

        // A later failback must still start a hold-off.
        await TakeOverAsync(_b, from: _a);
        await TakeOverAsync(_a, from: _b);
        await ShouldBeHeldOffAsync(_a);
    }

    /// <summary>Copies the data of another server by replicating it, and then promotes the server to a primary.</summary>
    private static async Task TakeOverAsync(RedisServer server, RedisServer from)
    {
        await ReplicateAsync(server, from);
        await server.CliAsync("REPLICAOF", "NO", "ONE");
    }

    private static async Task ReplicateAsync(RedisServer replica, RedisServer primary)
    {
        await replica.CliAsync(["REPLICAOF", .. primary.Endpoint.Split(':')]);
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var linkStatus = await GetReplicationFieldAsync(replica, "master_link_status");
                if (linkStatus != "up")
                    return false;

                var replicaOffset = await GetReplicationFieldAsync(replica, "master_repl_offset");
                var primaryOffset = await GetReplicationFieldAsync(primary, "master_repl_offset");
                return replicaOffset == primaryOffset;
            },
            "the replica has the data");
    }

    /// <summary>Writes the token counter and the member marker as earlier releases do. They write no promotion marker.</summary>
    private static async Task AdmitAsEarlierReleaseAsync(RedisServer server, string runId) =>
        await server.CliAsync("MSET", "locks:token", "5", "locks:token:member", runId);

    private static async Task<string> GetReplicationFieldAsync(RedisServer server, string field) =>
        RedisInfo.ParseFields(await server.CliAsync("INFO", "replication"))[field];

    private static async Task ExpireHoldOffAsync(RedisServer server)
    {
        // The marker has the form "run ID/expiration time". Move the expiration time into the past.
        var marker = (await server.CliAsync("GET", "locks:token:held-off")).Text!;
        await server.CliAsync("SET", "locks:token:held-off", marker.Split('/')[0] + "/0");
    }

    private static async Task ShouldBeHeldOffAsync(RedisServer server) =>
        (await Should.ThrowAsync<LockUnavailableException>(() => AcquireAndReleaseAsync(server))).Message.ShouldContain("grants nothing for another");

    private static async Task AcquireAndReleaseAsync(RedisServer server)
    {
        await using var locks = Open(server);
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    private static RedisLockProvider Open(RedisServer server) => Providers.Open(server, options => options.RestartHoldOff = TimeSpan.FromMinutes(10));
}
