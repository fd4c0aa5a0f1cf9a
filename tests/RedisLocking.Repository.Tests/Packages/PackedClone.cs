using System.IO.Compression;
using System.Reflection;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>
/// This repository, packed by the README's command, and the applications outside it that install the packages. The tests of packages
/// share one. Nothing is written to the machine's package caches or to the user's configuration.
/// </summary>
/// <remarks>
/// The packages contain the assemblies that were built with these tests. With <c>PACK_FRESH_CLONE=1</c>, the command builds a fresh clone
/// instead, which takes minutes. <c>tests/run.sh ci</c> does both.
/// </remarks>
public sealed class PackedClone : IAsyncLifetime
{
    /// <summary>
    /// The version of the packages. A machine may have unpacked the same version of an earlier commit, which NuGet would take in place of the new one.
    /// It must not be below that of the API baselines.
    /// </summary>
    public const string Version = "0.99.65534";

    private static readonly string MachinePackages =
        typeof(PackedClone).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == "NuGetPackageRoot").Value!;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-packages-");
    private readonly Dictionary<string, string> _environment;

    public PackedClone() => _environment = new()
    {
        ["DOTNET_CLI_HOME"] = Path.Combine(_folder.FullName, "home"),
        ["DOTNET_CLI_UI_LANGUAGE"] = "en",
        ["DOTNET_NOLOGO"] = "true",
        ["DOTNET_GENERATE_ASPNET_CERTIFICATE"] = "false",
        ["DOTNET_ADD_GLOBAL_TOOLS_TO_PATH"] = "false",
        ["NUGET_PACKAGES"] = Path.Combine(_folder.FullName, "unpacked"),
        // The packages of others are on this machine already, because these tests were restored.
        ["NUGET_FALLBACK_PACKAGES"] = MachinePackages,
        ["NuGetAudit"] = "false",
        // No process of a build is left running.
        ["MSBUILDDISABLENODEREUSE"] = "1",
        ["UseSharedCompilation"] = "false",
    };

    /// <summary>What <c>dotnet pack</c> wrote.</summary>
    public string PackOutput { get; private set; } = "";

    /// <summary>Where the README's command put the packages.</summary>
    public DirectoryInfo Packages => new(Path.Combine(_folder.FullName, "First", "packages"));

    public async ValueTask InitializeAsync()
    {
        var application = _folder.CreateSubdirectory("First").FullName;
        PackOutput = Environment.GetEnvironmentVariable("PACK_FRESH_CLONE") == "1" ? await PackFreshCloneAsync(application) : await PackBuildAsync(application);
    }

    /// <summary>Opens a package to read it.</summary>
    public ZipArchive Open(string package) => ZipFile.OpenRead(Path.Combine(Packages.FullName, $"{package}.{Version}.nupkg"));

    /// <summary>Makes a folder for an application that has the packages where the README's command puts them.</summary>
    public string CreateApplicationFolder(string name)
    {
        var folder = _folder.CreateSubdirectory(name).FullName;
        Directory.CreateSymbolicLink(Path.Combine(folder, "packages"), Packages.FullName);
        return folder;
    }

    /// <summary>Writes <c>nuget.config</c> with the README's commands. The packages on this machine stand in for the public feed.</summary>
    public Task AddSourceAsync(string folder) =>
        RunAsync(folder, $"{QuickStart.AddSource} && dotnet nuget update source nuget --source \"$NUGET_FALLBACK_PACKAGES\" --configfile nuget.config");

    /// <inheritdoc cref="CommandLine.RunAsync"/>
    public Task<string> RunAsync(string folder, string command) => RunAsync(folder, command, new());

    /// <summary>Builds a project outside the repository that installs one package.</summary>
    /// <returns>What the build wrote.</returns>
    internal async Task<string> BuildAsync(string package, string sdk, string source)
    {
        var folder = CreateApplicationFolder($"With.{package}");
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), source);
        await File.WriteAllTextAsync(Path.Combine(folder, "Outside.csproj"),
            $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <OutputType>Library</OutputType>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <RestoreSources>$(MSBuildProjectDirectory)/packages</RestoreSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package}" Version="{Version}" />
              </ItemGroup>
            </Project>
            """);
        var (_, output) = await CommandLine.TryRunAsync(folder, "dotnet build", _environment);
        return output;
    }

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private Task<string> PackBuildAsync(string application)
    {
        var configuration = typeof(PackedClone).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        var pack = QuickStart.Pack.Replace("../RedisLocking", "\"$REPOSITORY\"", StringComparison.Ordinal);
        return RunAsync(application, $"{pack} --no-build --configuration {configuration}", new() { ["Version"] = Version, ["REPOSITORY"] = RepositoryFiles.Root });
    }

    // The clone has what this folder has now, committed or not, so a change is tested before its commit.
    private async Task<string> PackFreshCloneAsync(string application)
    {
        var origin = Path.Combine(_folder.FullName, "origin.git");
        var git = $"git --git-dir={origin} --work-tree=.";
        await RunAsync(RepositoryFiles.Root, $"git init --quiet --bare {origin} && {git} add --all && {git} -c user.name=Tests -c user.email=tests@localhost commit --quiet --message Snapshot");
        await RunAsync(_folder.FullName, $"git clone --quiet file://{origin} RedisLocking");

        // The analyzers have seen this code when the tests were built, and they take half of the time.
        return await RunAsync(application, QuickStart.Pack, new() { ["Version"] = Version, ["RunAnalyzers"] = "false" });
    }

    private Task<string> RunAsync(string folder, string command, Dictionary<string, string> more) =>
        CommandLine.RunAsync(folder, command, _environment.Concat(more).ToDictionary());
}
