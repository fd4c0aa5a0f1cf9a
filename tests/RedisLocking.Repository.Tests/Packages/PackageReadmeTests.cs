using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Tests the readme of each package, which users read without this repository. <see cref="ProgramTests"/> compiles its code.</summary>
[Tier.System]
public sealed class PackageReadmeTests
{
    private static readonly string ProjectAddress = ProjectFile.Read("Directory.Build.props").GetProperty("ProjectAddress")!;

    public static TheoryData<string> Packages => [.. PackedProjects.All.Select(project => project.Name)];

    // The Core package is installed only as a dependency.
    public static TheoryData<string> InstalledByUsers => [.. PackedProjects.All.Select(project => project.Name).Where(name => name != "RedisLocking.Core")];

    [Theory]
    [MemberData(nameof(InstalledByUsers))]
    public void Package_readme_has_the_package_name_and_its_install_command(string package)
    {
        var lines = Read(package).TrimEnd().Split('\n');

        lines[0].ShouldBe($"# {package}");
        lines.ShouldContain(line => line.StartsWith("dotnet ", StringComparison.Ordinal) && line.EndsWith($" {package}", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Packages))]
    public void Package_readme_links_are_absolute_and_refer_to_existing_pages(string package)
    {
        MarkdownPage.Parse("README.md", Read(package)).Links.ShouldAllBe(link => link.StartsWith(ProjectAddress, StringComparison.Ordinal));

        // Convert the links to the relative form that the repository's README would use.
        var relative = Read(package)
            .Replace($"{ProjectAddress}/blob/main/", "", StringComparison.Ordinal)
            .Replace($"{ProjectAddress}#", "README.md#", StringComparison.Ordinal);
        var page = MarkdownPage.Parse($"{package}.md", relative);
        page.Links.ShouldNotBeEmpty();
        page.Links.ShouldNotContain(link => link.Contains("://", StringComparison.Ordinal));
        LinkRules.FindViolations([page, .. LinkTests.Documents.Select(MarkdownPage.Read)], path => File.Exists(RepositoryFiles.FullPath(path))).ShouldBeEmpty();
    }

    // The Abstractions package contains this page, but not the pages that it links to.
    [Fact]
    public void Analyzer_page_links_are_absolute_and_refer_to_existing_pages()
    {
        const string path = "docs/analyzers.md";
        var markdown = RepositoryFiles.Read(path);
        MarkdownPage.Parse(path, markdown).Links.Where(link => !link.StartsWith('#'))
            .ShouldAllBe(link => link.StartsWith($"{ProjectAddress}/blob/main/", StringComparison.Ordinal));

        var page = MarkdownPage.Parse("analyzers.md", markdown.Replace($"{ProjectAddress}/blob/main/", "", StringComparison.Ordinal));
        LinkRules.FindViolations([page, .. LinkTests.Documents.Select(MarkdownPage.Read)], IsPageOrFile).ShouldBeEmpty();

        bool IsPageOrFile(string target) => target == page.Path || File.Exists(RepositoryFiles.FullPath(target));
    }

    private static string Read(string package) => RepositoryFiles.Read($"src/{package}/README.md").ReplaceLineEndings("\n");
}
