using System.Text.Json.Nodes;
using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Packages;
using RedisLocking.Repository.Tests.Parts;

namespace RedisLocking.Repository.Tests.Releases;

/// <summary>Tests the release scripts in <c>eng</c> on a copy of the files that they change.</summary>
[Tier.System]
public sealed class ReleaseScriptTests : IAsyncLifetime
{
    private const string Address = "https://git.example/team/locks";
    private const string Chart = "charts/redis-locking/Chart.yaml";
    private const string ChartValues = "charts/redis-locking/values.yaml";
    private const string ChartReadme = "charts/redis-locking/README.md";
    private const string PythonManifest = "src/python/pyproject.toml";
    private const string NpmManifest = "src/typescript/package.json";
    private const string NpmLockFile = "src/typescript/package-lock.json";

    private static readonly string[] PackagedPages = [.. RepositoryFiles.Find("src", "README.md"), ChartReadme, "docs/analyzers.md"];

    private static readonly string[] VersionedFiles =
    [
        "Directory.Build.props", "README.md", "docs/getting-started.md", "src/RedisLocking.Server/Dockerfile", Chart, ChartReadme, PythonManifest, NpmManifest,
    ];

    private readonly TemporaryRepository _repository = new();

    public async ValueTask InitializeAsync() =>
        await _repository.InitializeAsync([.. PackagedPages.Union(VersionedFiles), .. RepositoryFiles.Find("eng", "*.sh"), ChartValues, NpmLockFile]);

    [Fact]
    public async Task Setting_the_version_replaces_it_in_every_file_and_changes_nothing_else()
    {
        const string version = "123.45.6";

        await _repository.RunAsync($"eng/set-version.sh {version}");

        VersionedFiles.ShouldAllBe(file => _repository.Read(file).Contains(version) && !_repository.Read(file).Contains(QuickStart.CurrentVersion));
        var lockFile = JsonNode.Parse(_repository.Read(NpmLockFile))!;
        lockFile["version"]!.ToString().ShouldBe(version);
        lockFile["packages"]![""]!["version"]!.ToString().ShouldBe(version);

        // This also proves that all files had the same version.
        await _repository.RunAsync($"eng/set-version.sh {QuickStart.CurrentVersion}");
        (await _repository.RunAsync("git diff")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Packaged_pages_link_to_the_same_files_at_the_given_address()
    {
        var commit = (await _repository.RunAsync("git rev-parse HEAD")).Trim();

        await _repository.RunAsync($"eng/set-addresses.sh {Address} ''");

        foreach (var page in PackagedPages)
        {
            var expected = MarkdownPage.Read(page).Links.Select(link => IsRelative(link) ? $"{Address}/blob/{commit}/{LinkRules.Resolve(page, link)}" : link);
            ReadLinks(page).ShouldBe(expected);
        }
    }

    [Fact]
    public async Task Manifests_refer_to_the_given_address_and_registry()
    {
        await _repository.RunAsync($"eng/set-addresses.sh {Address} registry.example/team");

        _repository.Read(Chart).ShouldContain($"\nhome: {Address}\n");
        _repository.Read(ChartValues).ShouldContain("\n  repository: registry.example/team/redis-locking-server\n");
        _repository.Read(PythonManifest).ShouldContain($"\nurls.Source = \"{Address}\"\n");
        JsonNode.Parse(_repository.Read(NpmManifest))!["repository"]!["url"]!.ToString().ShouldBe($"git+{Address}.git");
    }

    [Fact]
    public async Task Packaged_pages_name_the_files_instead_of_linking_to_them_if_no_address_is_given()
    {
        await _repository.RunAsync("eng/set-addresses.sh '' ''");

        foreach (var page in PackagedPages)
            ReadLinks(page).ShouldBe(MarkdownPage.Read(page).Links.Where(link => !IsRelative(link)));
        _repository.Read("src/RedisLocking.Cli/README.md").ShouldContain("Command-line tool (`docs/cli.md` in the repository)");
    }

    [Theory]
    [InlineData("eng/set-version.sh 1.2", "MAJOR.MINOR.PATCH")]
    [InlineData("eng/release.sh", "Specify the folder")]
    [InlineData("eng/release.sh docs", "isn't an empty folder")]
    [InlineData("eng/release.sh out --publish", "Unknown option '--publish'")]
    [InlineData("eng/release.sh out --repository", "must be an HTTPS address")]
    [InlineData("eng/release.sh out --repository=https://user:password@git.example/team/locks", "without credentials")]
    [InlineData("eng/release.sh out --registry https://registry.example", "must be a host")]
    public async Task Release_script_rejects_an_invalid_argument_and_changes_nothing(string command, string message)
    {
        var (exitCode, output) = await _repository.TryRunAsync(command);

        exitCode.ShouldNotBe(0);
        output.ShouldContain(message);
        (await _repository.RunAsync("git status --porcelain")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Release_is_rejected_if_it_would_omit_uncommitted_changes()
    {
        _repository.Change(Chart);

        var (exitCode, output) = await _repository.TryRunAsync("eng/release.sh out");

        exitCode.ShouldBe(1);
        output.ShouldContain("uncommitted changes");
    }

    public ValueTask DisposeAsync()
    {
        _repository.Dispose();
        return ValueTask.CompletedTask;
    }

    private static bool IsRelative(string link) => !link.StartsWith('#') && !link.Contains("://", StringComparison.Ordinal);

    private IReadOnlyList<string> ReadLinks(string page) => MarkdownPage.Parse(page, _repository.Read(page)).Links;
}
