using System.IO.Compression;
using System.Reflection;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>
/// Packs this repository with the README's command, and builds external applications that install the packages. The package tests share one instance.
/// Nothing is written to the machine's package caches or the user's configuration.
/// </summary>
/// <remarks>
/// The packages contain the assemblies that were built with these tests. With <c>PACK_FRESH_CLONE=1</c>, the command builds a fresh clone instead,
/// which takes minutes. <c>tests/run.sh</c> sets that variable.
/// </remarks>
public sealed class PackedClone : IAsyncLifetime
{
    /// <summary>
    /// The package version. It's a dedicated version because NuGet would prefer a cached package of the same version from a previous commit. It must
    /// not be lower than the version of the API baselines.
    /// </summary>
    public const string Version = "0.99.65534";

    /// <summary>The command that replaces the public feed in a new <c>nuget.config</c> with the local package cache.</summary>
    public const string ReplacePublicFeed = "dotnet nuget update source nuget --source \"$NUGET_FALLBACK_PACKAGES\" --configfile nuget.config";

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
        // Don't leave build processes running.
        ["MSBUILDDISABLENODEREUSE"] = "1",
        ["UseSharedCompilation"] = "false",
    };

    /// <summary>Gets the output of <c>dotnet pack</c>.</summary>
    public string PackOutput { get; private set; } = "";

    /// <summary>Gets the folder that contains the packages.</summary>
    public DirectoryInfo Packages => new(Path.Combine(_folder.FullName, "First", QuickStart.FeedFolder));

    public async ValueTask InitializeAsync()
    {
        var application = _folder.CreateSubdirectory("First").FullName;
        if (Environment.GetEnvironmentVariable("PACK_FRESH_CLONE") == "1")
            PackOutput = await PackFreshCloneAsync(application);
        else
            PackOutput = await PackBuildAsync(application);
    }

    /// <summary>Opens a package for reading.</summary>
    public ZipArchive Open(string package) => ZipFile.OpenRead(Path.Combine(Packages.FullName, $"{package}.{Version}.nupkg"));

    /// <summary>Creates a folder that is deleted together with the packages.</summary>
    public string CreateEmptyFolder(string name) => _folder.CreateSubdirectory(name).FullName;

    /// <summary>Creates an application folder that has the packages in the location that the README specifies.</summary>
    public string CreateApplicationFolder(string name)
    {
        var folder = CreateEmptyFolder(name);
        Directory.CreateSymbolicLink(Path.Combine(folder, QuickStart.FeedFolder), Packages.FullName);
        return folder;
    }

    /// <summary>Writes <c>nuget.config</c> by using the README's commands. The local package cache replaces the public feed.</summary>
    public Task AddSourceAsync(string folder) => RunAsync(folder, $"{QuickStart.AddSourceCommand} && {ReplacePublicFeed}");

    /// <inheritdoc cref="CommandLine.RunAsync"/>
    public Task<string> RunAsync(string folder, string command) => RunAsync(folder, command, new());

    /// <summary>Builds a project outside the repository that installs one package.</summary>
    /// <returns>The build output, even if the build fails.</returns>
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
                <RestoreSources>$(MSBuildProjectDirectory)/{QuickStart.FeedFolder}</RestoreSources>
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
        var pack = QuickStart.PackCommand.Replace("../RedisLocking", "\"$REPOSITORY\"", StringComparison.Ordinal);
        return RunAsync(
            application,
            $"{pack} --no-build --configuration {configuration}",
            new() { ["Version"] = Version, ["REPOSITORY"] = RepositoryFiles.Root });
    }

    // The clone includes uncommitted changes, so a change can be tested before it's committed.
    private async Task<string> PackFreshCloneAsync(string application)
    {
        var origin = Path.Combine(_folder.FullName, "origin.git");
        var git = $"git --git-dir={origin} --work-tree=.";
        await RunAsync(
            RepositoryFiles.Root,
            $"git init --quiet --bare {origin} && {git} add --all && {git} -c user.name=Tests -c user.email=tests@localhost commit --quiet --message Snapshot");
        await RunAsync(_folder.FullName, $"git clone --quiet file://{origin} RedisLocking");

        // Skip the analyzers. They already ran when the tests were built, and they take half of the build time.
        return await RunAsync(application, QuickStart.PackCommand, new() { ["Version"] = Version, ["RunAnalyzers"] = "false" });
    }

    private Task<string> RunAsync(string folder, string command, Dictionary<string, string> additionalVariables) =>
        CommandLine.RunAsync(folder, command, _environment.Concat(additionalVariables).ToDictionary());
}
