using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests changes to the number of Redis pods. tests/System/pods tests the rolling update of a real StatefulSet.</summary>
public sealed class RolloutTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task Standalone_Redis_can_migrate_to_replication_and_blocks_an_accidental_rollback()
    {
        var standalone = await RenderAsync(isReplicated: false);
        await Pods[0].StartAsync(standalone);
        await StartServiceAsync(standalone);
        await Client.StoreAndAcquireAsync();

        // Migrate in the order of a rollout: the new pods, the service, and then the original pod.
        await Pods[1].StartAsync(Replicated);
        await Pods[2].StartAsync(Replicated);
        await WaitUntilReadyAsync(Pods);
        await Client.StoreAndAcquireAsync();
        await StartServiceAsync(Replicated);
        await Client.StoreAndAcquireAsync();
        await Pods[0].StopAsync();
        await Pods[0].StartAsync(Replicated);

        await ShouldStartAsReplicaAsync(Pods[0]);
        await Client.ShouldHaveLostNothingAsync();

        // After a rollback, Redis doesn't start until an operator deletes the Sentinel's state.
        await Pods[0].StopAsync();
        await Pods[0].StartAsync(standalone);
        await WaitUntilLoggedAsync(Pods[0].Redis, "This volume belongs to a replicated Redis");
        (await Pods[0].RunCliAsync("ping")).ShouldBeEmpty();
        File.Delete(Path.Combine(Pods[0].Volume, "sentinel.conf"));
        await WaitUntilAsync(() => Pods[0].HasReplicationInfoAsync("role:master"), "the single Redis starts");
    }

    [Fact]
    public async Task Fourth_Redis_pod_fails_to_start()
    {
        await using var fourth = CreatePod(3);

        await fourth.StartAsync(Replicated);

        foreach (var process in new[] { fourth.Redis, fourth.Sentinel })
        {
            await WaitUntilAsync(() => Task.FromResult(process.HasExited), "the container has exited");
            process.Log.ShouldContain("scale its StatefulSet back to 3");
        }
    }
}
