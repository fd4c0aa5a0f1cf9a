using System.IO.Compression;
using System.Text.RegularExpressions;
using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Packages;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>Installs the packages as the documentation describes, and verifies that the resulting projects can be tested, committed and cloned.</summary>
/// <remarks>Third-party packages come from the local cache, so the whole solution must be restored first.</remarks>
[Collection(nameof(SharedClone))]
[Tier.System, Extended]
public sealed partial class FinishedShopTests(PackedClone clone)
{
    private static readonly string GettingStarted = RepositoryFiles.Read("docs/getting-started.md").ReplaceLineEndings("\n");
    private static readonly string Testing = RepositoryFiles.Read("docs/testing.md").ReplaceLineEndings("\n");

    [Fact]
    public async Task Documented_tests_pass_without_Redis_in_a_solution()
    {
        var solution = clone.CreateEmptyFolder("FinishedShop");
        await clone.AddFeedAsync(solution);
        await CreateShopAsync(Directory.CreateDirectory(Path.Combine(solution, "Shop")).FullName);
        var tests = Directory.CreateDirectory(Path.Combine(solution, "Shop.Tests")).FullName;
        await CreateTestsAsync(tests);

        var output = await clone.RunAsync(tests, "env -u ConnectionStrings__Redis dotnet run");

        output.ShouldContain("Total: 2, Errors: 0, Failed: 0, Skipped: 0");
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("docs/getting-started.md")]
    public async Task Project_with_the_standard_gitignore_builds_from_a_fresh_clone_of_its_repository(string page)
    {
        var markdown = RepositoryFiles.Read(page);
        var folder = clone.CreateEmptyFolder($"Committed-{Path.GetFileNameWithoutExtension(page)}");
        var workingFolder = Directory.CreateDirectory(Path.Combine(folder, "RedisLocking"));
        await clone.RunAsync(workingFolder.FullName, string.Join(" && ", QuickStart.GetInstallCommands(markdown).Select(AdaptInstallCommand)));
        workingFolder.Delete();
        var project = Directory.GetDirectories(folder).ShouldHaveSingleItem();
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), Walkthrough.Parse(markdown).Programs[^1]);

        await clone.RunAsync(project, "dotnet new gitignore && git init --quiet && git add --all");
        await clone.RunAsync(project, "git -c user.name=Tests -c user.email=tests@localhost commit --quiet --message Initial");
        await clone.RunAsync(project, "git clone --quiet . ../Checkout");

        // Without the original project and with an empty cache, the RedisLocking packages can only come from the commit.
        Directory.Delete(project, recursive: true);
        var cache = Path.Combine(folder, "cache");
        await clone.RunAsync(Path.Combine(folder, "Checkout"), $"env NUGET_PACKAGES='{cache}' dotnet build");

        Directory.Exists(Path.Combine(cache, "redislocking", PackedClone.Version)).ShouldBeTrue();
        var assets = await File.ReadAllTextAsync(Path.Combine(folder, "Checkout", "obj", "project.assets.json"));
        assets.ShouldContain($"\"StackExchange.Redis/{QuickStart.LatestClientVersion}\"");
    }

    [Fact]
    public async Task Restore_ignores_a_newer_package_of_the_same_name_in_another_feed()
    {
        const string id = "RedisLocking.Abstractions";
        var project = clone.CreateEmptyFolder("WithOtherFeed");
        var otherFeed = clone.CreateEmptyFolder("OtherFeed");
        var contents = clone.CreateEmptyFolder("OtherPackage");
        await File.WriteAllTextAsync(Path.Combine(contents, $"{id}.nuspec"), $"<package><metadata><id>{id}</id><version>99.0.0</version></metadata></package>");
        await ZipFile.CreateFromDirectoryAsync(contents, Path.Combine(otherFeed, $"{id}.99.0.0.nupkg"));
        await File.WriteAllTextAsync(Path.Combine(project, "nuget.config"),
            $"""<configuration><packageSources><add key="other" value="{otherFeed}" /></packageSources></configuration>""");

        await clone.AddFeedAsync(project);
        await clone.RunAsync(project, $"dotnet new classlib --no-restore && dotnet add package {id} --version '*'");

        (await File.ReadAllTextAsync(Path.Combine(project, "obj", "project.assets.json"))).ShouldContain($"{id}/{PackedClone.Version}");
    }

    // Reuses the packages that the fixture has built.
    private string AdaptInstallCommand(string command) => command.Replace(QuickStart.FeedCommand, clone.FeedCommand, StringComparison.Ordinal);

    private async Task CreateShopAsync(string folder)
    {
        var addCommands = QuickStart.GetAddPackageCommands(GettingStarted);
        await clone.RunAsync(folder, string.Join(" && ", addCommands.Prepend("dotnet new web --no-restore")));
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), Walkthrough.Parse(GettingStarted).Programs[^1]);
    }

    // The shop project now has a floating version. The RedisLocking packages must still install afterward.
    private async Task CreateTestsAsync(string folder)
    {
        var namespaceList = Testing.Split("The file needs `using` directives for ")[1].Split('\n')[0];
        var usings = Namespace().Matches(namespaceList).Select(name => $"using {name.Groups["name"].Value};\n");
        var tests = DocumentCode.Find("testing.md", Testing).Single(code => code.Region == "testing-host").Text;
        await File.WriteAllTextAsync(Path.Combine(folder, "RegistrationTests.cs"), string.Concat(usings) + tests);
        await File.WriteAllTextAsync(Path.Combine(folder, "Shop.Tests.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <Using Include="Xunit" />
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <ProjectReference Include="../Shop/Shop.csproj" />
                <PackageReference Include="xunit.v3.mtp-off" Version="{QuickStart.GetPinnedVersion("xunit.v3.mtp-off")}" />
                <PackageReference Include="Microsoft.AspNetCore.Mvc.Testing" Version="{QuickStart.GetPinnedVersion("Microsoft.AspNetCore.Mvc.Testing")}" />
              </ItemGroup>
            </Project>
            """);
        await clone.RunAsync(folder, $"dotnet add package RedisLocking.Testing --version {PackedClone.Version}");
    }

    [GeneratedRegex("`(?<name>[A-Za-z.]+)`", RegexOptions.ExplicitCapture)]
    private static partial Regex Namespace();
}
