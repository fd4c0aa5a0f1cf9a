using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Image;

/// <summary>Tests the contents, user and command of the image, and that it exposes the chart's port.</summary>
public sealed partial class DockerfileTests(ChartTools tools)
{
    /// <summary>The lines of the last build stage, which produces the published image.</summary>
    private static readonly string[] FinalStage = File.ReadAllText(Path.Combine(RepositoryFolder.Root, "src", "RedisLocking.Server", "Dockerfile"))
        .Split("\nFROM ")[^1].Split('\n');

    [Fact]
    public void Image_adds_only_the_service_and_time_zones_to_the_runtime_image() =>
        FinalStage.Where(line => line.StartsWith("RUN", StringComparison.Ordinal) || line.StartsWith("COPY", StringComparison.Ordinal))
            .ShouldBe(["COPY --from=build /usr/share/zoneinfo /usr/share/zoneinfo", "COPY --from=build /application ."]);

    [Fact]
    public void Image_runs_the_service_as_a_non_root_user()
    {
        FinalStage.ShouldContain("USER $APP_UID");
        GetCommands().ShouldAllBe(program => program == "dotnet RedisLocking.Server.dll" || program == "dotnet RedisLocking.Server.dll healthcheck");
        File.Exists(Path.Combine(AppContext.BaseDirectory, "RedisLocking.Server.dll")).ShouldBeTrue();
    }

    [Fact]
    public async Task Image_exposes_the_port_that_the_chart_uses()
    {
        var ports = (await tools.RenderAsync()).GetPod("Deployment", "locks-redis-locking").Containers.Single().Ports;

        FinalStage.ShouldContain($"EXPOSE {ports.First()["containerPort"]}");
    }

    private static IEnumerable<string> GetCommands() => FinalStage
        .Select(line => CommandRegex().Match(line))
        .Where(match => match.Success)
        .Select(match => string.Join(' ', match.Groups[1].Value.Split(", ").Select(part => part.Trim('"'))));

    [GeneratedRegex(@"(?:CMD|ENTRYPOINT) \[(.+)\]$")]
    private static partial Regex CommandRegex();
}
