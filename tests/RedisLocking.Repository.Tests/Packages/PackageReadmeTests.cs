using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Tests the readme of each package, which users read without this repository. <see cref="ProgramTests"/> compiles its code.</summary>
[Tier.System]
public sealed class PackageReadmeTests
{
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

    private static string Read(string package) => RepositoryFiles.Read($"src/{package}/README.md").ReplaceLineEndings("\n");
}
