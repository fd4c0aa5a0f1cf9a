using RedisLocking.Chart.Tests.Installations;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Tests that the service defines the chart's <c>Redis</c> and <c>Service</c> settings, because a misspelled one would have no effect.</summary>
public sealed class SettingTests(ChartTools tools)
{
    private static readonly Dictionary<string, Type[]> Sections = new()
    {
        ["Redis"] = [typeof(RedisLockOptions)],
        ["Service"] = [GetServiceType("Configuration.ServiceOptions"), GetServiceType("ApiKeys.AccessOptions")],
    };

    public static TheoryData<string> Installations => [.. Installation.All.Keys];

    [Theory]
    [MemberData(nameof(Installations))]
    public async Task Every_setting_is_an_option_of_the_service(string name)
    {
        var chart = await tools.RenderAsync(Installation.All[name].Values);

        chart.OfKind("Deployment")
            .Select(Rendering.PodTemplate.From)
            .SelectMany(pod => pod!.Containers)
            .SelectMany(container => container.Environment)
            .Select(variable => variable["name"]!.ToString())
            .Where(IsUnknownSetting)
            .ShouldBeEmpty();
    }

    /// <summary>Determines whether a variable such as <c>Redis__KeyPrefix</c> belongs to a known section but matches none of its options.</summary>
    private static bool IsUnknownSetting(string variableName)
    {
        var path = variableName.Split("__");
        if (!Sections.TryGetValue(path[0], out var optionsTypes))
            return false;

        return optionsTypes.All(type => type.GetProperty(path[1]) is null);
    }

    private static Type GetServiceType(string name) => Type.GetType($"RedisLocking.Server.{name}, RedisLocking.Server", throwOnError: true)!;
}
