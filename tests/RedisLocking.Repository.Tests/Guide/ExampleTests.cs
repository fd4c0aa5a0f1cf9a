using System.Text.RegularExpressions;
using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Packages;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>Runs the program and commands of each page, and compares the output with what the page shows.</summary>
[Tier.System]
public sealed partial class ExampleTests : IDisposable
{
    private const string TutorialFolder = "docs/tutorial";

    // On a busy machine, the first call of a new process can exceed the default deadline.
    private static readonly TimeSpan LongDeadline = TimeSpan.FromSeconds(10);

    private static readonly string[] ExcludedPaths = ["docs/cli.md", "docs/contributing/", "docs/reference/", "docs/service/"];

    // The applications of these pages must log no warning. Other pages cause faults deliberately, or start no web server.
    private static readonly string[] PagesWithoutFaults = ["README.md", "docs/web/mediatr.md"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-guide-");

    public static TheoryData<string> Pages => [.. PagePaths];

    /// <summary>Gets the README and the pages of the library's manual that show the output of commands.</summary>
    internal static IEnumerable<string> PagePaths => RepositoryFiles.Find("docs", "*.md").Prepend("README.md")
        .Where(page => !ExcludedPaths.Any(excluded => page.StartsWith(excluded, StringComparison.Ordinal)))
        .Where(page => RepositoryRoot.Read(page).Contains("\n```console\n", StringComparison.Ordinal));

    [Theory]
    [MemberData(nameof(Pages))]
    public Task Example_output_matches_the_page(string page) => AssertOutputMatchesAsync(page, usesPowerShell: false);

    [Theory]
    [Extended]
    [InlineData("README.md")]
    [InlineData("docs/getting-started.md")]
    public Task Example_output_in_PowerShell_matches_the_page(string page) => AssertOutputMatchesAsync(page, usesPowerShell: true);

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task AssertOutputMatchesAsync(string page, bool usesPowerShell)
    {
        await using var redis = await RedisServer.StartAsync();

        // Replace the page's fixed ports for Redis and the two application instances, so that pages can run in parallel.
        var ports = new Dictionary<string, int> { ["6379"] = redis.Port, ["5001"] = LoopbackPort.Pick(), ["5002"] = LoopbackPort.Pick() };
        var walkthrough = Walkthrough.Parse(ReadWithPorts(page, ports), usesPowerShell);
        walkthrough.Output.ShouldNotBeEmpty();
        await CopyTutorialScriptsAsync(ports);
        foreach (var (index, program) in walkthrough.Programs.Index())
            ProgramText.Build(WithLongDeadline(program), _folder.CreateSubdirectory($"{index}").FullName).ShouldBeEmpty();

        var output = usesPowerShell ? await RunPowerShellAsync(walkthrough.Script) : await RunScriptAsync(walkthrough.Script);

        NormalizeTimes(output).ShouldBe(NormalizeTimes(walkthrough.Output));
        if (PagesWithoutFaults.Contains(page))
            ConsoleLog.FindLibraryWarnings(await File.ReadAllTextAsync(Path.Combine(_folder.FullName, "server.log"))).ShouldBeEmpty();
    }

    // Getting started loads these scripts by their path in the repository.
    private async Task CopyTutorialScriptsAsync(Dictionary<string, int> ports)
    {
        _folder.CreateSubdirectory(TutorialFolder);
        foreach (var script in RepositoryFiles.Find(TutorialFolder, "*"))
            await File.WriteAllTextAsync(Path.Combine(_folder.FullName, script), ReadWithPorts(script, ports));
    }

    private async Task<string> RunPowerShellAsync(string script)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "page.ps1"), script);
        return await RunScriptAsync($"run_powershell '{RepositoryFiles.FullPath("artifacts/tools/powershell")}'");
    }

    private async Task<string> RunScriptAsync(string script)
    {
        var terminal = RepositoryFiles.Read("tests/RedisLocking.Repository.Tests/Guide/terminal.sh");
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "page.sh"), terminal + script);
        var environment = new Dictionary<string, string>
        {
            ["TESTS"] = Path.ChangeExtension(typeof(ExampleTests).Assembly.Location, null),
            ["RedisLocking__OperationDeadline"] = $"{LongDeadline}",
        };

        // The exit code is ignored, because the caller compares the output, which includes any errors.
        var (_, output) = await CommandLine.TryRunAsync(_folder.FullName, "env -u ConnectionStrings__Redis -u A -u B bash page.sh", environment);
        return output;
    }

    private static string ReadWithPorts(string path, Dictionary<string, int> ports) =>
        Port().Replace(RepositoryFiles.Read(path), port => $"{ports[port.Value]}");

    private static string WithLongDeadline(string program) =>
        program.Replace("new RedisLockOptions {", $"new RedisLockOptions {{ OperationDeadline = TimeSpan.FromSeconds({LongDeadline.TotalSeconds}),");

    // Replaces timestamps with numbers. Equal timestamps get equal numbers, so a job that ran twice is still detected.
    private static string NormalizeTimes(string output)
    {
        var times = TimeOfDay().Matches(output).Select(time => time.Value).ToList();
        return TimeOfDay().Replace(output, time => $"time {times.IndexOf(time.Value)}");
    }

    [GeneratedRegex(@"\b(6379|5001|5002)\b", RegexOptions.ExplicitCapture)]
    private static partial Regex Port();

    [GeneratedRegex(@"\d\d:\d\d:\d\d")]
    private static partial Regex TimeOfDay();
}
