using System.Net;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests the failure of the primary's pod.</summary>
public sealed class FailoverTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task Killing_the_primary_while_it_grants_loses_no_lease_and_it_comes_back_as_a_replica()
    {
        await InstallAsync();
        for (var grant = 0; grant < 20; grant++)
            await Client.TakeAsync();

        var killing = Task.Run(Pods[0].KillAsync);
        while (!killing.IsCompleted)
            (await Client.TryTakeAsync()).ShouldBeOneOf(HttpStatusCode.Created, HttpStatusCode.ServiceUnavailable);
        await killing;

        await Client.ShouldHaveLostNothingAsync();
        await Pods[0].StartAsync(Replicated);
        await ShouldStartAsReplicaAsync(Pods[0]);
        await UntilReadyAsync(Pods);
        await Client.ShouldHaveLostNothingAsync();
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task The_replica_that_has_acknowledged_is_promoted(int current, int behind)
    {
        await InstallAsync();
        await Pods[behind].AskAsync("config", "set", "masterauth", "wrong");
        await Pods[behind].AskAsync("client", "kill", "type", "master");
        await Client.StoreAndTakeAsync();
        (await Pods[behind].IsReadyAsync()).ShouldBeFalse();

        await Pods[0].KillAsync();
        await Pods[behind].AskAsync("config", "set", "masterauth", RedisPod.Password);

        await Client.ShouldHaveLostNothingAsync();
        (await Pods[current].ReportsAsync("role:master")).ShouldBeTrue();
    }
}
