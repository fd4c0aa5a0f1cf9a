using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Upgrades;

/// <summary>Tests what an upgrade preserves and what it restarts.</summary>
public sealed class UpgradeTests(ChartTools tools)
{
    private const string Redis = "locks-redis-locking-redis";
    private const string Keys = "locks-redis-locking-api-keys";

    [Fact]
    public async Task Upgrade_preserves_generated_secrets()
    {
        var installed = await tools.RenderAsync();
        var upgraded = await UpgradeAsync(installed, $$"""
            replicas: 3
            apiKeys: { keys: [{ name: shop, hash: "sha256:{{new string('0', 64)}}", scopes: [lock], prefixes: ["order:"] }] }
            """);

        upgraded.Get("Deployment", "locks-redis-locking").Spec!["replicas"]!.GetValue<int>().ShouldBe(3);
        upgraded.Get("Secret", Redis).Data["redis-password"].ShouldBe(installed.Get("Secret", Redis).Data["redis-password"]);
        upgraded.Get("Secret", Keys).Data["admin-key"].ShouldBe(installed.Get("Secret", Keys).Data["admin-key"]);
    }

    [Fact]
    public async Task Keys_file_contains_the_generated_and_configured_key_hashes()
    {
        var upgraded = await UpgradeAsync(await tools.RenderAsync(), $$"""
            apiKeys: { keys: [{ name: shop, hash: "sha256:{{new string('0', 64)}}", scopes: [lock], prefixes: ["order:"] }] }
            """);

        var data = upgraded.Get("Secret", Keys).Data;
        var adminHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(data["admin-key"])));
        JsonNode.DeepEquals(JsonNode.Parse(data["keys.json"]), JsonNode.Parse($$"""
            {
              "ApiKeys": [
                { "Name": "admin", "Hash": "sha256:{{adminHash}}", "Scopes": ["admin"] },
                { "Name": "shop", "Hash": "sha256:{{new string('0', 64)}}", "Scopes": ["lock"], "Prefixes": ["order:"] }
              ]
            }
            """)).ShouldBeTrue(data["keys.json"]);
    }

    [Fact]
    public async Task Two_installations_generate_different_secrets()
    {
        var installations = new[] { await tools.RenderAsync(), await tools.RenderAsync() };

        var passwords = installations.Select(chart => chart.Get("Secret", Redis).Data["redis-password"]).ToList();
        passwords.ShouldBeUnique();
        passwords.ShouldAllBe(password => password.Length == 40 && password.All(char.IsAsciiLetterOrDigit));
        installations.Select(chart => chart.Get("Secret", Keys).Data["admin-key"]).ShouldBeUnique();
    }

    [Theory]
    [InlineData("{ replicas: 3, locks: { ttl: '00:01:00' }, commonLabels: { team: shop } }", false)]
    [InlineData("commonAnnotations: { example.com/owner: shop }", false)]
    [InlineData("redis: { appendFsync: always }", true)]
    public async Task Upgrade_restarts_Redis_only_when_its_configuration_changes(string values, bool restarts)
    {
        var installed = await tools.RenderAsync();
        var upgraded = await UpgradeAsync(installed, values);

        JsonNode.DeepEquals(GetRedisPodTemplate(installed), GetRedisPodTemplate(upgraded)).ShouldBe(!restarts);
    }

    [Fact]
    public async Task Upgrade_preserves_a_previously_truncated_name()
    {
        const string release = "payments-service-production-eu-west-1-cluster-blue";
        const string name = "payments-service-production-eu-west-1-cluster";
        var installed = await tools.RenderAsync($"fullnameOverride: {name}", release: release);
        await using var cluster = await FakeCluster.StartAsync(installed);

        var sameRelease = await tools.RenderUpgradeAsync("", cluster.Kubeconfig, release);
        sameRelease.OfKind("StatefulSet").Single().Name.ShouldBe($"{name}-redis");
        var otherRelease = await tools.RenderUpgradeAsync("", cluster.Kubeconfig, release.Replace("blue", "green"));
        otherRelease.OfKind("StatefulSet").Single().Name.ShouldNotBe($"{name}-redis");
    }

    private static JsonNode GetRedisPodTemplate(RenderedChart chart) => chart.Get("StatefulSet", Redis).Spec!["template"]!;

    private async Task<RenderedChart> UpgradeAsync(RenderedChart installed, string values)
    {
        await using var cluster = await FakeCluster.StartAsync(installed);
        return await tools.RenderUpgradeAsync(values, cluster.Kubeconfig);
    }
}
