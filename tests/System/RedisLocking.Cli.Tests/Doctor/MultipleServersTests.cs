using System.Globalization;
using RedisLocking.Cli.Doctor;
using RedisLocking.Cli.Output;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

[Extended]
public sealed class MultipleServersTests
{
    [Fact]
    public async Task Doctor_examines_replicas_that_it_finds_through_Sentinel()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await redis.SetDownAfterAsync(TimeSpan.FromSeconds(15));
        var replica = redis.Servers[2];
        await replica.CliAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");

        var diagnosis = await DoctorRunner.RunAsync(redis.SentinelConnectionString);

        diagnosis.Setup.ShouldBe("sentinel");
        diagnosis.Nodes.Select(node => node.Role).ShouldBe(["primary", "replica", "replica"]);
        diagnosis.ShouldHaveOnly(("eviction", Status.Warning), ("persistence", Status.Warning), ("replicas", Status.Warning));
        diagnosis.GetCheck("eviction").Summary.ShouldStartWith($"On {replica.Endpoint}: The policy is allkeys-lru.");
        diagnosis.GetCheck("sentinels").Summary.ShouldBe("3 Sentinels are known. A failover starts after 15s.");
        diagnosis.GetCheck("replicas").Advice!.ShouldContain("min-replicas-to-write");
        diagnosis.GetCheck("replica-acks").Status.ShouldBeOneOf(Status.Ok, Status.Warning);
        await DoctorRunner.ShouldBeEmptyAsync(redis.Primary);
        (await Should.ThrowAsync<CommandException>(DoctorRunner.RunAsync(redis.Sentinels[0].Endpoint)))
            .Message.ShouldContain("is a Sentinel, so add serviceName=");
    }

    [Fact]
    public async Task Doctor_warns_when_a_Sentinel_cannot_reach_a_running_replica()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        var replica = redis.Servers[2];
        var sentinel = redis.Sentinels[0];
        foreach (var server in redis.Servers.Concat(redis.Sentinels))
            await server.CliAsync("ACL", "SETUSER", "app", "on", ">secret", "allchannels", "~*", "+@all");
        await sentinel.CliAsync("SENTINEL", "SET", RedisWithSentinels.ServiceName, "down-after-milliseconds", "1000");

        // The Sentinel uses the default user, so its pings now fail. The doctor connects as "app", and still reaches the replica.
        await replica.CliAsync("ACL", "SETUSER", "default", "-ping");
        await Eventually.BecomesTrueAsync(
            async () => (await sentinel.CliAsync("SENTINEL", "REPLICAS", RedisWithSentinels.ServiceName)).Items.Select(RedisInfo.ParsePairs)
                .Any(fields => fields["name"] == replica.Endpoint && fields["flags"]!.Contains("s_down", StringComparison.Ordinal)),
            "the Sentinel considers the replica down");

        var check = (await DoctorRunner.RunAsync($"{redis.SentinelConnectionString},user=app,password=secret")).GetCheck("sentinels");

        check.Status.ShouldBe(Status.Warning);
        check.Summary.ShouldContain($"The Sentinel gets no response from {replica.Endpoint}, but this machine does.");
    }

    [Fact]
    public async Task Doctor_logs_in_to_Sentinels_as_the_Sentinel_user()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        foreach (var sentinel in redis.Sentinels)
            await sentinel.CliAsync("ACL", "SETUSER", "watcher", "on", ">s3cr3t", "allchannels", "+@all", "-sentinel|replicas", "-sentinel|slaves");

        var diagnosis = await DoctorRunner.RunAsync($"{redis.SentinelConnectionString},sentinelUser=watcher,sentinelPassword=s3cr3t");

        diagnosis.GetCheck("sentinels").Advice!.ShouldContain("ACL SETUSER watcher ");
        DiagnosisText.FormatLines(diagnosis).ShouldNotContain("s3cr3t");
    }

    [Fact]
    public async Task Doctor_rejects_a_connection_to_a_replica()
    {
        await using var primary = await RedisServer.StartAsync();
        await using var replica = await RedisServer.StartAsync(
            new() { ExtraArguments = ["--replicaof", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture)] });

        var failure = await Should.ThrowAsync<CommandException>(DoctorRunner.RunAsync(replica.ConnectionString));

        failure.Message.ShouldContain("connect to the primary");
    }

    [Fact]
    public async Task Doctor_lists_the_announced_addresses_of_a_Cluster_if_it_cannot_reach_them()
    {
        await using var redis = await RedisCluster.StartAsync(primaries: 1, withReplicas: false, nodeTimeout: TestTimeouts.LongOperation);
        var node = redis.Nodes[0];
        await using var announced = TcpProxy.Start(node.Port);
        await announced.RefuseConnectionsAsync();
        await node.CliAsync("CONFIG", "SET", "cluster-announce-ip", "127.0.0.1");
        await node.CliAsync("CONFIG", "SET", "cluster-announce-port", announced.Port.ToString(CultureInfo.InvariantCulture));

        var message = await DoctorRunner.ShouldBeUnavailableAsync(node.Endpoint);

        message.ShouldContain($"No response from {announced.Endpoint}.");
        message.ShouldContain("cluster-announce-ip");
    }

    [Fact]
    public async Task Doctor_examines_every_cluster_primary()
    {
        await using var redis = await RedisCluster.StartAsync();
        var primaries = redis.Nodes.Take(3).ToList();
        await primaries[1].CliAsync("CONFIG", "SET", "maxmemory", "100mb");
        await primaries[1].CliAsync("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
        await primaries[2].CliAsync("ACL", "SETUSER", "default", "-xdel");

        var diagnosis = await DoctorRunner.RunAsync(primaries[0].Endpoint);

        diagnosis.Setup.ShouldBe("cluster");
        diagnosis.Nodes.Count.ShouldBe(6);
        diagnosis.GetCheck("eviction").Summary.ShouldStartWith($"On {primaries[1].Endpoint}: The policy is volatile-lru.");
        diagnosis.GetCheck("rights").Summary.ShouldBe($"On {primaries[2].Endpoint}: The Redis user lacks +xdel for versioned values.");
        await DoctorRunner.ShouldBeEmptyAsync(primaries);
        diagnosis.ShouldHaveOnly(("eviction", Status.Failed), ("persistence", Status.Warning), ("rights", Status.Warning));
    }
}
