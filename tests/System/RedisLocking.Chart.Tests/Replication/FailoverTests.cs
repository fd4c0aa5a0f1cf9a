using System.Net;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests the failure of the primary's pod.</summary>
public sealed class FailoverTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task Primary_killed_under_load_loses_no_lease_and_rejoins_as_a_replica()
    {
        await InstallAsync();
        for (var count = 0; count < 20; count++)
            await Client.AcquireAsync();

        var killing = Task.Run(Pods[0].KillAsync);
        while (!killing.IsCompleted)
            (await Client.TryAcquireAsync()).ShouldBeOneOf(HttpStatusCode.Created, HttpStatusCode.ServiceUnavailable);
        await killing;

        await Client.ShouldHaveLostNothingAsync();
        await Pods[0].StartAsync(Replicated);
        await ShouldStartAsReplicaAsync(Pods[0]);
        await WaitUntilReadyAsync(Pods);
        await Client.ShouldHaveLostNothingAsync();
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task Failover_promotes_the_replica_that_acknowledged_the_last_write(int upToDatePod, int laggingPod)
    {
        await InstallAsync();

        // A wrong password keeps this replica from reconnecting, so it misses the next writes.
        await Pods[laggingPod].RunCliAsync("config", "set", "masterauth", "wrong");
        await Pods[laggingPod].RunCliAsync("client", "kill", "type", "master");
        await Client.StoreAndAcquireAsync();
        (await Pods[laggingPod].IsReadyAsync()).ShouldBeFalse();

        await Pods[0].KillAsync();
        await Pods[laggingPod].RunCliAsync("config", "set", "masterauth", RedisPod.Password);

        await Client.ShouldHaveLostNothingAsync();
        (await Pods[upToDatePod].HasReplicationInfoAsync("role:master")).ShouldBeTrue();
    }
}
