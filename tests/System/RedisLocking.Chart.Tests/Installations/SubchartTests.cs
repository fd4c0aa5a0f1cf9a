using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Rules;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests the chart as a subchart.</summary>
public sealed class SubchartTests(ChartTools tools)
{
    [Theory]
    [InlineData("shop", "shop-locks")]
    [InlineData("locks", "locks")]
    public async Task Subchart_is_installed_under_its_alias(string release, string name)
    {
        using var parent = new ParentChart("locks");

        var chart = await tools.RenderAsync("{ locks: { enabled: true, replicas: 3 }, global: { region: eu } }", parent.Folder, release);

        chart.Get("Deployment", name).Spec!["replicas"]!.GetValue<int>().ShouldBe(3);
        ChartRules.FindViolations(chart, []).ShouldBeEmpty();
    }

    [Fact]
    public async Task Parent_chart_can_disable_the_subchart()
    {
        using var parent = new ParentChart("locks");

        (await tools.RenderAsync("locks: { enabled: false }", parent.Folder)).Objects.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("team-payments-production-eu-west-cluster-two")]
    [InlineData("a-name-of-a-release-that-is-as-long-as-they-may-be-53")]
    public async Task Two_subcharts_in_one_parent_have_distinct_objects(string release)
    {
        using var parent = new ParentChart("locks", "batchlocks");

        var chart = await tools.RenderAsync("", parent.Folder, release);

        chart.OfKind("Deployment").Count().ShouldBe(2);
        chart.Objects.Select(item => item.ToString()).ShouldBeUnique();
        ChartRules.FindViolations(chart, []).ShouldBeEmpty();
    }

    [Fact]
    public async Task Releases_with_similar_long_names_have_distinct_object_names()
    {
        string[] releases = ["payments-service-production-eu-west-1-cluster-blue", "payments-service-production-eu-west-1-cluster-green"];

        var names = await Task.WhenAll(releases.Select(async release => (await tools.RenderAsync(release: release)).OfKind("StatefulSet").Single().Name));

        names.ShouldBeUnique();

        // The chart truncates its name to 45 characters, and appends "-redis".
        names.ShouldAllBe(name => name.Length <= 51);
    }
}
