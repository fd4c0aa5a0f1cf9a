using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests restarting all Redis pods.</summary>
public sealed class FullRestartTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task Last_primary_resumes_even_if_a_stale_pod_starts_first_and_addresses_change()
    {
        await InstallAsync();

        // Fail over to pod 1 or 2, so that pod 0 misses the next writes.
        await Pods[0].KillAsync();
        await Client.StoreAndAcquireAsync();
        var isPod1Primary = await Pods[1].HasReplicationInfoAsync("role:master");
        var primary = isPod1Primary ? Pods[1] : Pods[2];
        foreach (var pod in Pods.Skip(1))
            await WaitUntilLoggedAsync(pod.Sentinel, "+switch-master");

        // Restart all pods with different addresses, and start the stale pod first.
        await KillPodsAsync();
        Network.Addresses = [Network.Addresses[1], Network.Addresses[2], Network.Addresses[0]];

        await Pods[0].StartAsync(Replicated);
        await WaitUntilLoggedAsync(Pods[0].Redis, "Waiting for two Sentinels");
        await StartPodsAsync();

        await WaitUntilReadyAsync(Pods);
        (await primary.HasReplicationInfoAsync("role:master")).ShouldBeTrue();
        await Client.ShouldHaveLostNothingAsync();
    }

    [Fact]
    public async Task Primary_without_its_volume_waits_until_an_operator_chooses_a_replica()
    {
        await InstallAsync();
        (await Pods[0].RunCliAsync("set", "last", "1")).ShouldBe("OK\n");
        await WaitUntilAsync(async () => await Pods[2].RunCliAsync("get", "last") == "1\n", "pod 2 has replicated the last write");
        await KillPodsAsync();
        Directory.Delete(Pods[0].Volume, recursive: true);

        await StartPodsAsync();

        await WaitUntilLoggedAsync(Pods[0].Redis, "redis-cli config set replica-priority 100");
        await WaitUntilAsync(
            () => Task.FromResult(Pods.Any(pod => pod.Sentinel.Log.Contains("-failover-abort-no-good-slave", StringComparison.Ordinal))),
            "no replica is promoted");
        (await Pods[0].IsReadyAsync()).ShouldBeFalse();

        // The operator runs the command that the log recommends.
        await Pods[2].RunCliAsync("config", "set", "replica-priority", "100");
        await ShouldStartAsReplicaAsync(Pods[0]);
        await Client.ShouldHaveLostNothingAsync();
    }
}
