using static RedisLocking.TestSupport.Tests.Vendors.VendorRuleTests;

namespace RedisLocking.TestSupport.Tests.Vendors;

[Tier.System]
public sealed class VendorRedisTests
{
    [Theory]
    [InlineData("elasticache", "unknown command", "CONFIG", "GET", "maxmemory")]
    [InlineData("azure-cache", "unknown command", "ACL", "WHOAMI")]
    [InlineData("redis-cloud", "not allowed from script", "EVAL", "return redis.call('INFO')", "0")]
    [InlineData("redis-cloud-sharded", "CROSSSLOT", "EVAL", "return 1", "2", "a", "b")]
    [InlineData("memorystore", "unknown command", "CLIENT", "ID")]
    [InlineData("dragonfly", "undeclared key", "EVAL", "return redis.call('GET', 'a')", "0")]
    public async Task Profile_rejects_a_command_that_the_underlying_server_allows(string name, string error, params string[] command)
    {
        await using var vendor = await VendorRedis.StartAsync(VendorProfile.All.Single(profile => profile.Name == name));
        await using var redis = await vendor.ConnectAsync();

        await vendor.Primaries[0].CliAsync(command); // A direct connection bypasses the rules, so this doesn't throw.
        (await GetErrorAsync(redis, command)).ShouldContain(error);
    }

    [Fact]
    public async Task Serverless_profile_exposes_one_node_and_hides_its_shards()
    {
        await using var vendor = await VendorRedis.StartAsync(VendorProfile.ElastiCacheServerless);
        await using var redis = await vendor.ConnectAsync();

        // A slot range is an array of the first slot, the last slot, and the primary as [host, port, ID].
        var slotRange = (await redis.SendAsync("CLUSTER", "SLOTS")).Items.ShouldHaveSingleItem();
        slotRange.Items[2].Items[1].Number.ShouldBe(vendor.Port);
        (await redis.SendAsync("CLUSTER", "KEYSLOT", "x{a}{b}")).Number.ShouldBe(CommandKeys.GetSlot("x{a}{b}"));
        (await GetErrorAsync(redis, "EVAL", "return 1", "0")).ShouldContain("without any input keys");
        (await GetErrorAsync(redis, "EVAL", "return redis.call('TIME')", "1", "a")).ShouldContain("not allowed from script");
        (await GetErrorAsync(redis, "EVAL", "return redis.call('GET', 'b')", "1", "a")).ShouldContain("non local key");
        (await GetErrorAsync(redis, "WAIT", "0", "1")).ShouldContain("unknown command");
    }

    [Fact]
    public async Task Cluster_profile_advertises_only_proxy_endpoints()
    {
        await using var vendor = await VendorRedis.StartAsync(VendorProfile.RedisCloudCluster);
        await using var redis = await vendor.ConnectAsync();

        var nodes = (await redis.SendAsync("CLUSTER", "NODES")).Text!;

        vendor.Proxies.Count.ShouldBe(3);
        vendor.Proxies.ShouldAllBe(proxy => nodes.Contains(proxy.Endpoint));
        (await GetErrorAsync(redis, "GET", "a")).ShouldBe($"MOVED 15495 {vendor.Proxies[2].Endpoint}");
    }

    [Fact]
    public async Task Failover_preserves_data_and_connections_to_the_previous_primary_and_restart_discards_data()
    {
        await using var vendor = await VendorRedis.StartAsync(VendorProfile.ElastiCache, withReplicas: true);
        await using var before = await vendor.ConnectAsync();
        await before.SendAsync("SET", "a", "1");

        await vendor.FailOverAsync();
        await using var after = await vendor.ConnectAsync();
        (await GetErrorAsync(before, "INCR", "a")).ShouldStartWith("READONLY");
        (await after.SendAsync("INCR", "a")).Number.ShouldBe(2);

        await vendor.RestartAsync();
        await using var restarted = await vendor.ConnectAsync();
        (await restarted.SendAsync("DBSIZE")).Number.ShouldBe(0);
    }
}
