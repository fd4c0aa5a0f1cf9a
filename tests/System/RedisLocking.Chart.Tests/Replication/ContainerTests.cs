using System.Net;
using System.Net.Sockets;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Tests the background work of the Redis startup script.</summary>
public sealed class ContainerTests(ChartTools tools) : RunningChart(tools)
{
    private const string HairpinWarning = "does not reach its own Service";
    private const string ZombieState = "Z";

    [Fact]
    public async Task Replica_that_waits_for_its_primary_leaves_no_zombies_or_false_warning()
    {
        Pods[1].HasNamespaces = true;
        await Pods[1].StartAsync(Replicated, text => DisableFailover(ShortenHairpinInterval(text)));
        await Pods[2].StartAsync(Replicated, DisableFailover);
        await WaitUntilLoggedAsync(Pods[1].Redis, "Ready to accept connections");
        await Pods[0].StartAsync(Replicated, DisableFailover);
        await WaitUntilReadyAsync(Pods);

        // The only child is the script's background process. Redis briefly forks another child when it rewrites its append-only file.
        var redisPid = (await GetChildrenAsync($"{Pods[1].Redis.Id}", "pid")).Single();
        await WaitUntilAsync(async () => await GetChildrenAsync(redisPid, "state") is [not ZombieState], "Redis has one child, which isn't a zombie");
        Pods[1].Redis.Log.ShouldNotContain("unmatched pid");
        Pods[1].Redis.Log.ShouldNotContain(HairpinWarning);
    }

    [Fact]
    public async Task Pod_without_hairpin_traffic_starts_with_one_other_pod_and_warns()
    {
        // Without hairpin traffic, a pod gets no response from its own Service.
        const string OwnService = "127.0.0.20";
        using var silentListener = new TcpListener(IPAddress.Parse(OwnService), Network.RedisPort);
        silentListener.Start();

        await Pods[2].StartAsync(Replicated, DisableFailover);
        await Pods[1].StartAsync(Replicated, text => DisableFailover(ShortenHairpinInterval(text)).Replace(Pods[1].Address, OwnService));

        await WaitUntilLoggedAsync(Pods[1].Redis, "Ready to accept connections");
        await Pods[0].StartAsync(Replicated, DisableFailover);
        await WaitUntilLoggedAsync(Pods[1].Redis, $"{HairpinWarning} at {OwnService}");
    }

    private static string ShortenHairpinInterval(string text) => text.Replace("hairpin_interval=30", "hairpin_interval=0.2");

    // The Sentinels must not fail over while pod 0 hasn't started.
    private static string DisableFailover(string text) => text.Replace("down-after-milliseconds locks 5000", "down-after-milliseconds locks 600000");

    /// <summary>Returns one column of <c>ps</c> for each child of a process.</summary>
    private static async Task<string[]> GetChildrenAsync(string parentPid, string column)
    {
        var result = await Command.RunAsync("ps", ["--ppid", parentPid, "-o", $"{column}="]);
        return result.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
    }
}
