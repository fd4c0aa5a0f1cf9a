using RedisLocking.Chart.Tests.Rules;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests that every chart configuration renders valid and consistent Kubernetes objects.</summary>
public sealed class InstallationTests(ChartTools tools)
{
    public static TheoryData<string> Names => [.. Installation.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Rendered_objects_are_valid_and_consistent(string name)
    {
        var installation = Installation.All[name];

        ChartRules.FindViolations(await tools.RenderAsync(installation.Values), installation.ExistingSecrets).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Helm_lint_reports_no_problems(string name)
    {
        var values = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(values, Installation.All[name].Values);
            var lint = await tools.RunHelmAsync(["lint", "--strict", RepositoryFolder.Chart, "--values", values]);
            lint.ExitCode.ShouldBe(0, lint.Output + lint.Errors);
        }
        finally
        {
            File.Delete(values);
        }
    }
}
