using System.IO.Compression;
using System.Reflection;
using RedisLocking.LocalFeed;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>
/// Packs this repository with the README's command, and builds external applications that install the packages. The package tests share one instance.
/// Nothing is written to the machine's package caches or the user's configuration.
/// </summary>
/// <remarks>
/// The packages contain the assemblies that were built with these tests. With <c>PACK_FRESH_CLONE=1</c>, the command builds a fresh clone instead,
/// which takes minutes. <c>tests/run.sh</c> sets that variable, except in its <c>ci</c> command.
/// </remarks>
public sealed class PackedClone : IAsyncLifetime
{
    /// <summary>
    /// The package version. It's a dedicated version because NuGet would prefer a cached package of the same version from a previous commit.
    /// </summary>
    public const string Version = "0.99.65534";

    private static readonly string MachinePackageCache =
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
        // Third-party packages are already in the local cache, because these tests were restored.
        ["NUGET_FALLBACK_PACKAGES"] = MachinePackageCache,
        ["NuGetAudit"] = "false",
        // A reused build node would keep the output streams open.
        ["MSBUILDDISABLENODEREUSE"] = "1",
    };

    /// <summary>Gets the output of <c>dotnet pack</c>.</summary>
    public string PackOutput { get; private set; } = "";

    /// <summary>Gets the folder that contains the packages.</summary>
    public DirectoryInfo Packages => new(Path.Combine(CloneFolder, "artifacts", "packages"));

    /// <summary>Gets a replacement for <see cref="QuickStart.FeedCommand"/> that reuses <see cref="Packages"/>.</summary>
    public string FeedCommand => $"dotnet '{typeof(Feed).Assembly.Location}' --from '{Packages.FullName}'";

    private string CloneFolder => Path.Combine(_folder.FullName, "RedisLocking");

    public async ValueTask InitializeAsync()
    {
        // Every application inherits this file, which replaces the public feed with the local package cache.
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "nuget.config"),
            $"""<configuration><packageSources><clear /><add key="public" value="{MachinePackageCache}" /></packageSources></configuration>""");

        if (Environment.GetEnvironmentVariable("PACK_FRESH_CLONE") == "1")
            PackOutput = await PackFreshCloneAsync();
        else
            PackOutput = await PackBuildAsync();
    }

    /// <summary>Opens a package for reading.</summary>
    public ZipArchive Open(string package) => ZipFile.OpenRead(Path.Combine(Packages.FullName, $"{package}.{Version}.nupkg"));

    /// <summary>Creates a folder that is deleted together with the packages.</summary>
    public string CreateEmptyFolder(string name) => _folder.CreateSubdirectory(name).FullName;

    /// <summary>Adds a local feed with the packages to a project or solution.</summary>
    public Task AddFeedAsync(string folder) => RunAsync(folder, $"{FeedCommand} .");

    /// <inheritdoc cref="CommandLine.RunAsync"/>
    public Task<string> RunAsync(string folder, string command) => CommandLine.RunAsync(folder, command, _environment);

    public Task<(int ExitCode, string Output)> TryRunAsync(string folder, string command) => CommandLine.TryRunAsync(folder, command, _environment);

    /// <summary>Builds a project outside the repository that installs one package.</summary>
    /// <returns>The build output, even if the build fails.</returns>
    internal async Task<string> BuildAsync(string package, string sdk, string source)
    {
        var folder = CreateEmptyFolder($"With.{package}");
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), source);
        await File.WriteAllTextAsync(Path.Combine(folder, "Outside.csproj"),
            $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Library</OutputType>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <RestoreSources>{Packages.FullName}</RestoreSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package}" Version="{Version}" />
              </ItemGroup>
            </Project>
            """);
        var (_, output) = await TryRunAsync(folder, "dotnet build");
        return output;
    }

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private Task<string> PackBuildAsync()
    {
        var configuration = typeof(PackedClone).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        return RunAsync(
            RepositoryFiles.Root,
            $"dotnet pack eng/Packages.slnf --no-build --configuration {configuration} --output '{Packages.FullName}' -p:Version={Version}");
    }

    // The clone includes uncommitted changes, so a change can be tested before it's committed.
    private async Task<string> PackFreshCloneAsync()
    {
        var origin = Path.Combine(_folder.FullName, "origin.git");
        var git = $"git --git-dir={origin} --work-tree=.";
        await RunAsync(
            RepositoryFiles.Root,
            $"git init --quiet --bare {origin} && {git} add --all && {git} -c user.name=Tests -c user.email=tests@localhost commit --quiet --message Snapshot");
        await RunAsync(_folder.FullName, $"git clone --quiet file://{origin} RedisLocking");

        return await RunAsync(CloneFolder, $"{QuickStart.FeedCommand} '{CreateEmptyFolder("First")}' --package-version {Version}");
    }
}
