using System.Net;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests a network partition between the primary and the other pods, simulated by pausing one side.</summary>
public sealed class PartitionTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task A_primary_that_only_the_service_reaches_grants_nothing_and_then_renews_nothing()
    {
        await InstallAsync();

        Pods[1].Pause();
        Pods[2].Pause();

        (await Client.TryTakeAsync()).ShouldBe(HttpStatusCode.ServiceUnavailable);
        await UntilAsync(async () => await Client.TryRenewAsync() == HttpStatusCode.ServiceUnavailable, "renewals are rejected");
        Pods[1].Resume();
        Pods[2].Resume();
        await Client.ShouldHaveLostNothingAsync();
    }

    [Fact]
    public async Task A_primary_that_was_replaced_while_it_was_cut_off_becomes_a_replica()
    {
        await InstallAsync();

        Pods[0].Pause();
        await Client.StoreAndTakeAsync();
        Pods[0].Resume();

        await Client.StoreAndTakeAsync();
        await UntilReplicaAsync(Pods[0]);
        await Client.ShouldHaveLostNothingAsync();
    }
}
