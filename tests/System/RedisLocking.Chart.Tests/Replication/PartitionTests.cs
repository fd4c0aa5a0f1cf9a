using System.Net;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests a network partition between the primary and the other pods, simulated by pausing one side.</summary>
public sealed class PartitionTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task Isolated_primary_rejects_acquisitions_and_then_renewals()
    {
        await InstallAsync();

        Pods[1].Pause();
        Pods[2].Pause();

        (await Client.TryAcquireAsync()).ShouldBe(HttpStatusCode.ServiceUnavailable);
        await WaitUntilAsync(async () => await Client.TryRenewAsync() == HttpStatusCode.ServiceUnavailable, "renewals are rejected");
        Pods[1].Resume();
        Pods[2].Resume();
        await Client.ShouldHaveLostNothingAsync();
    }

    [Fact]
    public async Task Primary_that_was_replaced_during_a_partition_becomes_a_replica()
    {
        await InstallAsync();

        Pods[0].Pause();
        await Client.StoreAndAcquireAsync();
        Pods[0].Resume();

        await Client.StoreAndAcquireAsync();
        await WaitUntilReplicaAsync(Pods[0]);
        await Client.ShouldHaveLostNothingAsync();
    }
}
