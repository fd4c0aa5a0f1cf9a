using System.Text.RegularExpressions;
using System.Xml.Linq;
using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Packages;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>Installs the packages with a source mapping as Getting started describes, and runs the guide's tests on the finished program.</summary>
/// <remarks>Third-party packages come from the local cache, so the whole solution must be restored first.</remarks>
[Collection(nameof(SharedClone))]
[Tier.System]
public sealed partial class FinishedShopTests(PackedClone clone)
{
    private static readonly string GettingStarted = RepositoryFiles.Read("docs/guide/getting-started.md").ReplaceLineEndings("\n");
    private static readonly string Testing = RepositoryFiles.Read("docs/guide/testing.md").ReplaceLineEndings("\n");

    [Fact]
    public async Task Guide_tests_pass_without_Redis()
    {
        var solution = clone.CreateApplicationFolder("FinishedShop");
        await clone.AddSourceAsync(solution);
        await MapSourcesAsync(Path.Combine(solution, "nuget.config"));
        await CreateShopAsync(Directory.CreateDirectory(Path.Combine(solution, "Shop")).FullName);
        var tests = Directory.CreateDirectory(Path.Combine(solution, "Shop.Tests")).FullName;
        await CreateTestsAsync(tests);

        var output = await clone.RunAsync(tests, "env -u ConnectionStrings__Redis dotnet run");

        output.ShouldContain("Total: 2, Errors: 0, Failed: 0, Skipped: 0");
    }

    private static async Task MapSourcesAsync(string path)
    {
        var ours = GettingStarted.Split("```xml\n")[1].Split("```")[0];
        var mapping = $"""<packageSourceMapping><packageSource key="nuget"><package pattern="*" /></packageSource>{ours}</packageSourceMapping>""";
        var config = await File.ReadAllTextAsync(path);
        await File.WriteAllTextAsync(path, config.Replace("</configuration>", $"{mapping}</configuration>", StringComparison.Ordinal));
    }

    private async Task CreateShopAsync(string folder)
    {
        // The version still floats, but only up to the version whose dependencies are in the local cache.
        var add = GettingStarted.Replace("'10.*'", $"'{GetVersion("Microsoft.EntityFrameworkCore.Sqlite")}-*'", StringComparison.Ordinal)
            .Split('\n').Where(line => line.StartsWith("dotnet add package ", StringComparison.Ordinal));
        await clone.RunAsync(folder, string.Join(" && ", add.Prepend("dotnet new web --no-restore")));
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), Walkthrough.Parse(GettingStarted).Programs[^1]);
    }

    // The shop project now has a floating version. The RedisLocking packages must still install afterward.
    private async Task CreateTestsAsync(string folder)
    {
        var usings = Namespace().Matches(Testing.Split("The file needs `using` for ")[1].Split('\n')[0])
            .Select(name => $"using {name.Groups["name"].Value};\n");
        var tests = DocumentCode.Find("testing.md", Testing).Single(code => code.Region == "testing-host").Text;
        await File.WriteAllTextAsync(Path.Combine(folder, "RegistrationTests.cs"), string.Concat(usings) + tests);
        await File.WriteAllTextAsync(Path.Combine(folder, "Shop.Tests.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <Using Include="Xunit" />
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <ProjectReference Include="../Shop/Shop.csproj" />
                <PackageReference Include="xunit.v3" Version="{GetVersion("xunit.v3")}" />
                <PackageReference Include="Microsoft.AspNetCore.Mvc.Testing" Version="{GetVersion("Microsoft.AspNetCore.Mvc.Testing")}" />
              </ItemGroup>
            </Project>
            """);
        await clone.RunAsync(folder, "dotnet add package RedisLocking.Testing");
    }

    private static string GetVersion(string package) => XDocument.Parse(RepositoryFiles.Read("Directory.Packages.props")).Descendants("PackageVersion")
        .Single(element => element.Attribute("Include")?.Value == package).Attribute("Version")!.Value;

    [GeneratedRegex("`(?<name>[A-Za-z.]+)`", RegexOptions.ExplicitCapture)]
    private static partial Regex Namespace();
}
