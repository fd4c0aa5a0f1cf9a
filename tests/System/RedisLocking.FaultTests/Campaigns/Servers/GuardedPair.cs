using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Servers;

/// <summary>
/// Runs a primary and its replica behind one endpoint. The workers set <c>RestartHoldOff</c>, so a promotion can lose a lock but must not produce a
/// second holder.
/// </summary>
internal sealed class GuardedPair : CampaignServers
{
    private readonly SingleEndpointRedis _redis;
    private RedisServer _primary, _replica;

    private GuardedPair(SingleEndpointRedis redis)
    {
        _redis = redis;
        _primary = redis.InitialPrimary;
        _replica = redis.InitialReplica;
    }

    public override IReadOnlyList<RedisServer> All => [_redis.InitialPrimary, _redis.InitialReplica];

    public override IReadOnlyList<CampaignFault> Faults =>
    [
        .. FaultSets.MultiServerFaults, .. FaultSets.WithoutProxies,
        new StaleReplicaPromotion("failover behind the name", this, FailoverAsync),
        new StaleReplicaPromotion("failback behind open connections", this, FailbackAsync),
    ];

    public override bool HasRestartHoldOff => true;

    public static async Task<CampaignServers> StartAsync()
    {
        var servers = new GuardedPair(await SingleEndpointRedis.StartAsync());

        // Initialize the empty server, so that the workers don't treat it as a server that has lost its data.
        await using var initializer = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = servers._primary.ConnectionString,
            RestartHoldOff = TimeSpan.FromMinutes(1),
            OperationDeadline = TestTimeouts.ServerCall,
        });
        await initializer.InitializeAsync();
        return servers;
    }

    /// <summary>Stops replication, so that the replica misses all subsequent writes.</summary>
    public Task CutReplicaOffAsync() => _replica.CliAsync("REPLICAOF", "NO", "ONE");

    /// <summary>Makes the server that isn't behind the endpoint a replica of the primary again.</summary>
    public async Task RestoreReplicaAsync()
    {
        if (!_replica.IsRunning)
            await _replica.RestartAsync();
        await SingleEndpointRedis.FollowAsync(_replica, _primary);
    }

    public override WorkerAccess Connect() => new(_redis.Proxy.Endpoint) { SetsRestartHoldOff = true };

    public override Task<IReadOnlyList<RedisServer>> GetPrimariesAsync() => Task.FromResult<IReadOnlyList<RedisServer>>([_primary]);

    public override Task<RedisServer> GetPrimaryAsync(string key) => Task.FromResult(_primary);

    public override ValueTask DisposeAsync() => _redis.DisposeAsync();

    private async Task FailoverAsync()
    {
        await _primary.KillAsync();
        (_primary, _replica) = (_replica, _primary);
        _redis.Proxy.ServerPort = _primary.Port;
    }

    // Makes the primary copy the other server's older data, and then promotes it again. Requests are held meanwhile, so no client receives an error.
    private async Task FailbackAsync()
    {
        _redis.Proxy.HoldRequests();
        await SingleEndpointRedis.FollowAsync(_primary, _replica);
        await _primary.CliAsync("REPLICAOF", "NO", "ONE");
        _redis.Proxy.PassRequests();
    }
}
