using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Runs the Helm command of the repository's README without a cluster.</summary>
public sealed class ReadmeCommandTests(ChartTools tools)
{
    [Fact]
    public async Task README_Helm_command_installs_the_image_that_the_README_builds_and_pushes()
    {
        var image = ReadArguments("docker push")[^1];
        ReadArguments("docker build").ShouldContain(image);
        var arguments = ReadArguments("helm install").Select(ResolveChartPath);

        var result = await tools.RunHelmAsync([.. arguments, "--dry-run=client"]);

        result.ExitCode.ShouldBe(0, result.Errors);
        result.Output.ShouldContain(image, Case.Sensitive);
    }

    private static string[] ReadArguments(string command)
    {
        var lines = File.ReadLines(Path.Combine(RepositoryFolder.Root, "README.md"));
        var commandLine = lines.Single(line => line.StartsWith(command, StringComparison.Ordinal));
        return [.. commandLine.Split(' ').Skip(1).Select(argument => argument.Trim('"'))];
    }

    private static string ResolveChartPath(string argument) =>
        argument.StartsWith("charts/", StringComparison.Ordinal) ? Path.Combine(RepositoryFolder.Root, argument) : argument;
}
