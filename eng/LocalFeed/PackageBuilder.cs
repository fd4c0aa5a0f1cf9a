using System.Diagnostics;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace RedisLocking.LocalFeed;

/// <summary>Builds the packages of the clone that contains this program.</summary>
internal static partial class PackageBuilder
{
    private const string SolutionFilter = "eng/Packages.slnf";

    private static readonly string RepositoryRoot =
        typeof(PackageBuilder).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == nameof(RepositoryRoot)).Value!;

    /// <summary>Returns the IDs of all library packages. The analyzers have no package of their own.</summary>
    public static IEnumerable<string> GetPackageIds()
    {
        var filter = JsonNode.Parse(File.ReadAllText(Path.Combine(RepositoryRoot, SolutionFilter)))!;
        return filter["solution"]!["projects"]!.AsArray().GetValues<string>()
            .Select(project => Path.GetFileNameWithoutExtension(project.Replace('\\', '/')))
            .Where(name => name != Package.ToolId && !name.StartsWith("RedisLocking.Analyzers", StringComparison.Ordinal));
    }

    /// <summary>Prevents another process from replacing the built packages until the result is disposed.</summary>
    public static IDisposable LockOutput()
    {
        var folder = Directory.CreateDirectory(Path.Combine(RepositoryRoot, "artifacts"));
        try
        {
            return File.Open(Path.Combine(folder.FullName, "packages.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException error)
        {
            throw new InstallException($"{error.Message} If another command is building the packages of this clone, wait for it to finish.");
        }
    }

    /// <summary>Runs <c>dotnet pack</c>, and returns the folder that contains the packages.</summary>
    public static string Build(string? version)
    {
        if (version is not null && !VersionPattern().IsMatch(version))
            throw new InstallException($"'{version}' isn't a package version. Use a form such as 1.2.3, 1.2.3.4 or 1.2.3-local.1.");

        var output = Path.Combine("artifacts", "packages");
        var folder = Path.Combine(RepositoryRoot, output);
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);

        List<string> arguments =
        [
            "pack", SolutionFilter, "--output", output, "--nologo", "--verbosity", "quiet",
            // The analyzers take half of the build time, and don't affect the output.
            "-p:RunAnalyzers=false",
            // Users commit the packages, so the assemblies must not contain local paths.
            "-p:ContinuousIntegrationBuild=true",
        ];
        if (version is not null)
            arguments.Add($"-p:Version={version}");

        // Profile-guided optimization of MSBuild and the compiler costs more time than it saves in a single build.
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = RepositoryRoot };
        start.Environment["DOTNET_TieredPGO"] = "0";

        Console.WriteLine("Building the packages. This can take a few minutes.");
        var status = Process.Run(start);
        if (status.ExitCode != 0)
            throw new InstallException("The packages couldn't be built. Your project wasn't changed.");

        return folder;
    }

    [GeneratedRegex(@"^[0-9]+(\.[0-9]+){2,3}(-[0-9A-Za-z.-]+)?$", RegexOptions.ExplicitCapture)]
    private static partial Regex VersionPattern();
}
