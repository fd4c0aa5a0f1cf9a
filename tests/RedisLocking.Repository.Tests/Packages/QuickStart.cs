using System.Xml.Linq;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Extracts the program and the installation commands from the README or the tutorial.</summary>
internal static class QuickStart
{
    /// <summary>The command that builds the packages into the feed of the folder that follows it.</summary>
    public const string FeedCommand = "dotnet run --project eng/LocalFeed";

    public static string Readme { get; } = RepositoryFiles.Read("README.md");

    public static string CurrentVersion { get; } = ProjectFile.Read("Directory.Build.props").GetProperty("VersionPrefix")!;

    public static string LatestClientVersion { get; } = ProjectFile.Read("Directory.Packages.props").GetProperty("StackExchangeRedisVersion")!;

    public static string EntityFrameworkVersion { get; } = typeof(DbContext).Assembly.GetName().Version!.ToString(fieldCount: 3);

    /// <summary>Gets the README's complete <c>Program.cs</c>.</summary>
    public static string Program => DocumentCode.Find("README.md", Readme).Single(code => code.Region is null).Text;

    /// <summary>Returns the lines of the page's first <c>bash</c> block that installs the packages, with the version that the tests build.</summary>
    /// <remarks>A floating version still floats, but only up to the version whose dependencies are in the local cache.</remarks>
    public static IReadOnlyList<string> GetInstallCommands(string markdown) =>
        markdown.ReplaceLineEndings("\n").Split("```bash\n").Skip(1)
            .Select(text => text.Split("\n```")[0])
            .First(block => block.Contains(FeedCommand, StringComparison.Ordinal))
            .Replace($"--version {CurrentVersion}", $"--version {PackedClone.Version}", StringComparison.Ordinal)
            .Replace("'11.*'", $"'{EntityFrameworkVersion}-*'", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the page's commands that add packages, for the project in the current folder.</summary>
    public static IEnumerable<string> GetAddPackageCommands(string markdown) =>
        GetInstallCommands(markdown)
            .Where(command => command.StartsWith("dotnet add ", StringComparison.Ordinal))
            .Select(command => $"dotnet add package {command.Split(" package ")[1]}");

    /// <summary>Returns the version of a third-party package that this repository uses.</summary>
    public static string GetPinnedVersion(string package)
    {
        var pins = XDocument.Parse(RepositoryFiles.Read("Directory.Packages.props")).Descendants("PackageVersion");
        var pin = pins.Single(element => element.Attribute("Include")?.Value == package);
        return pin.Attribute("Version")!.Value;
    }
}
