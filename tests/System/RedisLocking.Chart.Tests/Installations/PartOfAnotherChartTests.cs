using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Rules;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests the chart as a subchart.</summary>
public sealed class PartOfAnotherChartTests(ChartTools tools)
{
    [Theory]
    [InlineData("shop", "shop-locks")]
    [InlineData("locks", "locks")]
    public async Task It_is_installed_under_its_alias(string release, string name)
    {
        using var parent = new ParentChart("locks");

        var chart = await tools.RenderAsync("{ locks: { enabled: true, replicas: 3 }, global: { region: eu } }", parent.Folder, release);

        chart.The("Deployment", name).Spec!["replicas"]!.GetValue<int>().ShouldBe(3);
        ChartRules.FindViolations(chart, []).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_parent_switches_it_off()
    {
        using var parent = new ParentChart("locks");

        (await tools.RenderAsync("locks: { enabled: false }", parent.Folder)).Objects.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("team-payments-production-eu-west-cluster-two")]
    [InlineData("a-name-of-a-release-that-is-as-long-as-they-may-be-53")]
    public async Task Two_in_one_parent_stay_apart(string release)
    {
        using var parent = new ParentChart("locks", "batchlocks");

        var chart = await tools.RenderAsync("", parent.Folder, release);

        chart.Of("Deployment").Count().ShouldBe(2);
        chart.Objects.Select(one => one.ToString()).ShouldBeUnique();
        ChartRules.FindViolations(chart, []).ShouldBeEmpty();
    }

    [Fact]
    public async Task Two_releases_with_long_names_stay_apart()
    {
        string[] releases = ["payments-service-production-eu-west-1-cluster-blue", "payments-service-production-eu-west-1-cluster-green"];

        var names = await Task.WhenAll(releases.Select(async release => (await tools.RenderAsync(release: release)).Of("StatefulSet").Single().Name));

        names.ShouldBeUnique();
        names.ShouldAllBe(name => name.Length <= 51);
    }
}
