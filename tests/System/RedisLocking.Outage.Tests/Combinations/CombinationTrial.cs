using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Outage.Tests.Deployments;
using RedisLocking.Outage.Tests.Oracle;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Outage.Tests.Combinations;

/// <summary>Runs an application through one outage on dedicated servers, and throws if it violates the guarantee for short outages.</summary>
internal sealed class CombinationTrial(Combination combination)
{
    // The number of running requests, and of leases that are held throughout the fault. It's enough to reach every shard of a Cluster.
    private const int StartedWorkCount = 18;

    // Without the last setting, syncTimeout would also increase connectTimeout.
    private const string FrequentCheckSettings = "configCheckSeconds=1,syncTimeout=60000,connectTimeout=5000";

    // The time that a fault needs to take effect, if a command causes it.
    private static readonly TimeSpan FaultOnset = TimeSpan.FromMilliseconds(50);

    private bool IsQuorum => combination.Topology == Topology.Quorum;

    /// <summary>Returns the time from the start of the fault until the last caller had completed.</summary>
    public async Task<TimeSpan> RunAsync()
    {
        await using var deployment = await StartDeploymentAsync();
        using var network = new DistantNetwork(TimeSpan.FromMilliseconds(combination.RoundTripMilliseconds));
        await using var app = await CreateApplicationAsync([.. deployment.ConnectionStrings.Select(network.Apply)]);
        using var requests = new InvoiceRequests(app, IsQuorum ? 0 : StartedWorkCount, combination.ResponseBytes);
        await app.StartAsync();
        var locks = app.Services.GetRequiredService<ILockProvider>();
        var callers = new LockCallers(locks, combination.CallerCount);
        var leases = await Task.WhenAll(Enumerable.Range(0, StartedWorkCount).Select(index => AcquireWhenConnectedAsync(locks.Mutex($"held:{index}"))));
        await callers.AcquireInitialLocksAsync();
        await requests.StartAsync();
        await deployment.WaitForReplicasAsync();

        var stopwatch = Stopwatch.StartNew();
        var fault = deployment.InjectAsync(combination.Fault, TimeSpan.FromSeconds(combination.FaultSeconds));
        await Task.Delay(FaultOnset);
        await Task.WhenAll(fault, requests.CompleteAsync(), callers.RunAsync(TimeSpan.FromSeconds(Combination.MaxFaultSeconds)));
        stopwatch.Stop();

        await requests.AssertRetriesAreReplayedAsync();
        callers.AssertAllSucceeded();
        leases.Count(lease => lease.Lost.IsCancellationRequested).ShouldBe(0, "Leases were lost.");
        await Task.WhenAll(leases.Select(lease => lease.DisposeAsync().AsTask()));
        await deployment.AssertNoLockRemainsAsync();
        return stopwatch.Elapsed;
    }

    // With Sentinels, a caller doesn't wait for a slow first connection.
    private static async Task<ILockLease> AcquireWhenConnectedAsync(IDistributedLock mutex)
    {
        using var timeout = new CancellationTokenSource(TestTimeouts.LongOperation);
        while (true)
        {
            try
            {
                return await mutex.AcquireAsync(TestTimeouts.LongOperation);
            }
            catch (LockUnavailableException) when (!timeout.IsCancellationRequested)
            {
                await Task.Delay(100);
            }
        }
    }

    /// <summary>Creates a client with the settings that version 0.9.0 recommended, which must keep working.</summary>
    private static Task<ConnectionMultiplexer> ConnectAsync(string connectionString)
    {
        var options = ConfigurationOptions.Parse(connectionString);
        options.AbortOnConnectFail = false;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.ReconnectRetryPolicy = new LinearRetry(500);
        options.ConfigCheckSeconds = 1;
        options.AsyncTimeout = 2500;
        return ConnectionMultiplexer.ConnectAsync(options);
    }

    private async Task<Deployment> StartDeploymentAsync() => combination.Topology switch
    {
        Topology.SingleAddress => new SingleAddressDeployment(await SingleEndpointRedis.StartAsync()),
        Topology.Sentinel => new SentinelDeployment(await RedisWithSentinels.StartAsync()),
        Topology.ClusterWithAllNodesListed => new ClusterDeployment(await RedisCluster.StartAsync(), listsReplicas: true),
        Topology.ClusterWithPrimariesListed => new ClusterDeployment(await RedisCluster.StartAsync(), listsReplicas: false),
        Topology.Quorum => await QuorumDeployment.StartAsync(),
        _ => throw new UnreachableException(),
    };

    private async Task<WebApplication> CreateApplicationAsync(string[] connectionStrings)
    {
        if (combination.Client == ClientSetup.FrequentChecks)
            connectionStrings = Array.ConvertAll(connectionStrings, connectionString => $"{connectionString},{FrequentCheckSettings}");

        var settings = new TrialSettings(connectionStrings[0], KeyPrefix: "locks", HasLongDeadline: false, HasLongLeases: CaseSelection.IsSample);
        var builder = Applications.CreateEmptyBuilder();
        if (IsQuorum)
        {
            builder.AddRedisLocks(configure: options =>
            {
                settings.Apply(options);
                options.Quorum = connectionStrings;
                options.RestartHoldOff = LockCallers.Ttl;
            });
        }
        else if (combination.Client == ClientSetup.ApplicationClient)
        {
            var client = await ConnectAsync(settings.Endpoint);
            builder.Services.AddSingleton<IConnectionMultiplexer>(_ => client);
            builder.AddRedisLocks(connectionName: null, configure: settings.Apply);
        }
        else
        {
            builder.Configuration["ConnectionStrings:Redis"] = settings.Endpoint;
            builder.AddRedisLocks(configure: settings.Apply);
        }

        return builder.Build();
    }
}
