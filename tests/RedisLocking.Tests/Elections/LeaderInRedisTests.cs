using RedisLocking.Elections;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Elections;

/// <summary>Tests the keys that a leader writes to Redis, and the states that don't represent a leader.</summary>
[Tier.Redis]
public sealed class LeaderInRedisTests(RedisServerFixture redis)
{
    private const string TtlMilliseconds = "30000";

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    private string LockKey => $"{_prefix}:{{billing}}";

    private string LeaderKey => LockKey + ":leader";

    [Fact]
    public async Task Leader_is_stored_as_a_lock_and_a_hash_that_identifies_its_lease()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing", new LeaseOptions { Ttl = TimeSpan.FromMinutes(5) })
            .CampaignAsync("server-1").WithTestTimeout();

        (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token", LockKey, LeaderKey], ignoreOrder: true);
        (await Server.CliAsync("GET", LockKey)).Text.ShouldBe(leadership.LeaseId);

        // The suffix "e" marks the lease ID of a leader.
        leadership.LeaseId.ShouldEndWith("e");
        (await Server.CliAsync("HMGET", LeaderKey, "id", "token", "value", "revision"))
            .Texts.ShouldBe([leadership.LeaseId, $"{leadership.FencingToken}", "server-1", "1"]);

        // The hash outlives the lock by another TTL.
        (await Server.CliAsync("PTTL", LeaderKey)).Number.ShouldBeInRange(500_000, 600_000);
    }

    [Fact]
    public async Task Resigning_removes_the_keys_of_the_leader()
    {
        await using var locks = Open();
        await (await locks.Election("billing").CampaignAsync("server-1").WithTestTimeout()).DisposeAsync();

        (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }

    // The next renewal isn't due for 20 minutes.
    [Fact]
    public async Task Leader_whose_key_is_deleted_detects_the_loss_before_its_next_renewal()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing", new LeaseOptions { Ttl = TimeSpan.FromHours(1) })
            .CampaignAsync("server-1").WithTestTimeout();

        await Server.CliAsync("DEL", LockKey);

        await leadership.Lost.WaitForCancellationAsync();
    }

    // A guarded transaction watches the key, so modifying the key would abort the transaction.
    [Fact]
    [Tier.System]
    public async Task Leadership_check_does_not_modify_the_lock_key()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing", new LeaseOptions { Ttl = TimeSpan.FromHours(1) })
            .CampaignAsync("server-1").WithTestTimeout();

        // Shorten the TTL, so that a check that rewrote the key would increase it again.
        await Server.CliAsync("PEXPIRE", LockKey, "1800000");

        // A leader checks its leadership once per second.
        await Task.Delay(2500);

        leadership.ThrowIfLost();
        (await Server.CliAsync("PTTL", LockKey)).Number.ShouldBeLessThanOrEqualTo(1_800_000);
    }

    [Fact]
    [Tier.System]
    public async Task Renewals_and_guards_keep_the_value_for_as_long_as_the_lock()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing", new LeaseOptions { Ttl = TimeSpan.FromSeconds(3) })
            .CampaignAsync("server-1").WithTestTimeout();
        using var multiplexer = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);

        // Each guard postpones the next renewal, so no renewal occurs during the loop.
        for (var guard = 0; guard < 15; guard++)
        {
            var transaction = multiplexer.GetDatabase().CreateTransaction();
            await leadership.GuardAsync(transaction).WithTestTimeout();
            _ = transaction.StringSetAsync($"{_prefix}:guarded", guard);
            (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeTrue();
            await Task.Delay(300);
        }

        // Wait for longer than the TTL, so that only renewals keep the keys alive.
        await Task.Delay(3500);
        leadership.ThrowIfLost();
        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("server-1");
        (await Server.CliAsync("PTTL", LeaderKey)).Number.ShouldBeGreaterThan((await Server.CliAsync("PTTL", LockKey)).Number);
    }

    [Fact]
    public async Task Value_of_a_previous_leader_is_not_attributed_to_the_next_holder()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();

        // Simulate a next holder that hasn't stored its value yet.
        await Server.CliAsync("SET", LockKey, leadership.LeaseId.Replace("/1", "/2", StringComparison.Ordinal), "PX", "60000");

        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Leader_value_is_ignored_when_the_lock_key_is_missing()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing").CampaignAsync("server-1").WithTestTimeout();
        await Server.CliAsync("DEL", LockKey);

        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        await Should.ThrowAsync<LockLostException>(() => leadership.ProclaimAsync("still here").AsTask().WithTestTimeout());
        (await Server.CliAsync("HGET", LeaderKey, "value")).Text.ShouldBe("server-1");
    }

    [Fact]
    public async Task A_proclamation_that_arrives_late_changes_nothing()
    {
        await using var locks = Open();
        await using var leadership = await locks.Election("billing").CampaignAsync("1").WithTestTimeout();
        await leadership.ProclaimAsync("2").AsTask().WithTestTimeout();

        var lateReply = await RunProclaimScriptAsync(leadership.LeaseId, leadership.FencingToken, revision: 1, value: "1");

        lateReply.Number.ShouldBe(1);
        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("2");
    }

    [Fact]
    public async Task Value_proclaimed_through_a_handle_is_not_overwritten_by_a_delayed_earlier_call()
    {
        await using var locks = Open();
        var handle = await (await locks.Election("billing").CampaignAsync("1").WithTestTimeout()).DetachAsync().WithTestTimeout();
        var leadership = (IDetachedLeadership)locks.Attach(handle);

        // One process reserves a revision and times out before its proclamation arrives. Another process then proclaims a value.
        var revision = (await RunReserveRevisionScriptAsync(leadership.LeaseId)).Number;
        (await leadership.ProclaimAsync("3").WithTestTimeout()).ShouldBeTrue();
        await RunProclaimScriptAsync(leadership.LeaseId, leadership.FencingToken, revision, value: "2");

        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout())!.Value.ShouldBe("3");
    }

    [Fact]
    public async Task Leader_can_proclaim_again_after_its_stored_value_is_lost()
    {
        await using var locks = Open();
        var handle = await (await locks.Election("billing").CampaignAsync("1").WithTestTimeout()).DetachAsync().WithTestTimeout();
        var leadership = (IDetachedLeadership)locks.Attach(handle);
        await Server.CliAsync("DEL", LeaderKey);

        (await RunReserveRevisionScriptAsync(leadership.LeaseId)).Number.ShouldBe(1);
        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldBeNull();
        (await Server.CliAsync("PTTL", LeaderKey)).Number.ShouldBeInRange(1, 60_000);
        (await leadership.ProclaimAsync("2").WithTestTimeout()).ShouldBeTrue();

        (await locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("2");
        (await Server.CliAsync("HGET", LeaderKey, "revision")).Text.ShouldBe("2");
    }

    [Fact]
    public async Task Campaign_fails_and_leaves_a_leader_key_with_foreign_data_unchanged()
    {
        await using var locks = Open();
        await Server.CliAsync("SET", LeaderKey, "mine");

        var exception = await Should.ThrowAsync<LockUnavailableException>(() => locks.Election("billing").CampaignAsync("a").WithTestTimeout());

        exception.Message.ShouldContain("is kept in something that this version did not write");
        (await Server.CliAsync("GET", LeaderKey)).Text.ShouldBe("mine");
        (await Server.CliAsync("EXISTS", LockKey)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Leadership_passed_within_the_process_gets_a_separate_lease_in_Redis()
    {
        await using var locks = Open();
        var first = await locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        var second = locks.Election("billing").CampaignAsync("second").AsTask();
        await first.DisposeAsync();
        await using var successor = await second.WithTestTimeout();

        successor.LeaseId.ShouldNotBe(first.LeaseId);
        (await Server.CliAsync("HGET", LeaderKey, "id")).Text.ShouldBe(successor.LeaseId);
    }

    private Task<RedisReply> RunProclaimScriptAsync(string leaseId, FencingToken token, long revision, string value) =>
        Server.CliAsync("EVAL", ElectionScripts.Proclaim.Text, "2", LockKey, LeaderKey, leaseId, $"{token}", $"{revision}", value, TtlMilliseconds);

    private Task<RedisReply> RunReserveRevisionScriptAsync(string leaseId) =>
        Server.CliAsync("EVAL", ElectionScripts.ReserveRevision.Text, "2", LockKey, LeaderKey, leaseId, TtlMilliseconds);

    private RedisLockProvider Open() => Providers.Open(Server, options => options.KeyPrefix = _prefix);
}
