using RedisLocking.TestSupport;

namespace RedisLocking.Tests.HoldOffs;

/// <summary>Verifies that a replica promoted by Sentinel keeps its replicated locks and waits for any other locks to expire.</summary>
[Tier.System]
public sealed class PromotedServerTests
{
    [Fact]
    public async Task Promoted_server_keeps_acknowledged_locks_and_grants_none_during_the_hold_off()
    {
        await using var servers = await RedisWithSentinels.StartAsync();
        await using var locks = Open(servers, replicaAcks: 2);
        await locks.InitializeAsync().WithTestTimeout();
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await servers.FailoverAsync();

        // Only one replica remains, so two acknowledgments are no longer possible.
        await using var others = Open(servers, replicaAcks: 1);
        foreach (var name in (string[])["order:42", "another"])
            (await Should.ThrowAsync<LockUnavailableException>(() => others.Mutex(name).TryAcquireAsync().WithTestTimeout()))
                .Message.ShouldContain("grants nothing for another");
        (await servers.Primary.CliAsync("GET", "locks:{order:42}")).Text.ShouldBe(lease.LeaseId);
        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        // Initializing the server ends its hold-off.
        await others.InitializeAsync().WithTestTimeout();
        await using var after = await others.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30)).WithTestTimeout();
        after.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    private static RedisLockProvider Open(RedisWithSentinels servers, int replicaAcks) => Providers.Open(servers.SentinelConnectionString, options =>
    {
        options.RestartHoldOff = TimeSpan.FromMinutes(10);
        options.Ttl = TimeSpan.FromMinutes(1);
        options.ReplicaAcks = replicaAcks;
        options.ReplicaTimeout = TimeSpan.FromSeconds(3);
        options.OperationDeadline = TestTimeouts.ServerCall;
    });
}
