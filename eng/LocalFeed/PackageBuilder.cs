using System.Diagnostics;
using System.Reflection;

namespace RedisLocking.LocalFeed;

/// <summary>Builds the packages of the clone that contains this program.</summary>
internal static class PackageBuilder
{
    private static readonly string RepositoryRoot =
        typeof(PackageBuilder).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == nameof(RepositoryRoot)).Value!;

    /// <summary>Runs <c>dotnet pack</c>, and returns the folder that contains the packages.</summary>
    public static string Build(string? version)
    {
        var output = Path.Combine("artifacts", "packages");
        var folder = Path.Combine(RepositoryRoot, output);
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);

        List<string> arguments =
        [
            "pack", "eng/Packages.slnf", "--output", output, "--nologo", "--verbosity", "quiet",
            // The analyzers take half of the build time, and don't affect the output.
            "-p:RunAnalyzers=false",
            // Users commit the packages, so the assemblies must not contain local paths.
            "-p:ContinuousIntegrationBuild=true",
        ];
        if (version is not null)
            arguments.Add($"-p:Version={version}");

        Console.WriteLine("Building the packages. This can take a few minutes.");
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = RepositoryRoot })!;
        process.WaitForExit();
        if (process.ExitCode != 0)
            throw new InstallException("The packages couldn't be built. Your project wasn't changed.");

        return folder;
    }
}
