using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests a primary that restarts before the Sentinels detect its failure.</summary>
public sealed class PrimaryRestartTests(ChartTools tools) : RunningChart(tools)
{
    [Fact]
    public async Task Restarted_primary_with_stale_data_becomes_a_replica()
    {
        await InstallAsync();
        var appendOnlyFile = Directory.GetFiles(Pods[0].Volume, "*.incr.aof", SearchOption.AllDirectories).Single();
        var staleContents = await File.ReadAllBytesAsync(appendOnlyFile);
        await Client.StoreAndAcquireAsync();

        // Restart Redis with the previous contents of its append-only file, which lack the latest writes.
        await Pods[0].Redis.KillAsync();
        await File.WriteAllBytesAsync(appendOnlyFile, staleContents);
        await Pods[0].StartAsync(Replicated);

        await ShouldStartAsReplicaAsync(Pods[0]);
        await Client.ShouldHaveLostNothingAsync();
    }

    [Fact]
    public async Task Restarted_primary_without_its_volume_becomes_a_replica()
    {
        await InstallAsync();

        await Pods[0].KillAsync();
        Directory.Delete(Pods[0].Volume, recursive: true);
        await Pods[0].StartAsync(Replicated);

        await ShouldStartAsReplicaAsync(Pods[0]);
        await Client.ShouldHaveLostNothingAsync();
    }

    [Fact]
    public async Task Restarted_primary_resumes_if_the_Sentinels_promote_no_replica()
    {
        await InstallAsync();

        // Three Sentinels can never reach a quorum of four.
        foreach (var pod in Pods)
            await pod.RunSentinelCliAsync("set", "locks", "quorum", "4");

        await Pods[0].Redis.KillAsync();
        await Pods[0].StartAsync(Replicated, text => text.Replace("failover_patience=60", "failover_patience=2"));

        await Client.ShouldHaveLostNothingAsync();
        Pods[0].Redis.Log.ShouldContain("Waiting for the Sentinels to promote a replica.");
        (await Pods[0].HasReplicationInfoAsync("role:master")).ShouldBeTrue();
    }
}
