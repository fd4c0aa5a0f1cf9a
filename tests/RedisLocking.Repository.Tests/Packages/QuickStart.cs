using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Extracts the opening program and the installation commands from the README or the tutorial.</summary>
internal static class QuickStart
{
    /// <summary>The command that builds the packages into the feed of the folder that follows it.</summary>
    public const string FeedCommand = "dotnet run --project eng/LocalFeed";

    public static string Readme { get; } = RepositoryFiles.Read("README.md");

    public static string CurrentVersion { get; } = ProjectFile.Read("Directory.Build.props").GetProperty("VersionPrefix")!;

    /// <summary>Gets the README's complete <c>Program.cs</c>.</summary>
    public static string Program => DocumentCode.Find("README.md", Readme).Single(code => code.Region is null).Text;

    /// <summary>Returns the lines of the page's first <c>bash</c> block that installs the packages, with the version that the tests build.</summary>
    public static IReadOnlyList<string> GetInstallCommands(string markdown) =>
        markdown.ReplaceLineEndings("\n").Split("```bash\n").Skip(1)
            .Select(text => text.Split("\n```")[0])
            .First(block => block.Contains(FeedCommand, StringComparison.Ordinal))
            .Replace($"--version {CurrentVersion}", $"--version {PackedClone.Version}", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the page's commands that add packages, for the project in the current folder.</summary>
    public static IEnumerable<string> GetAddPackageCommands(string markdown) =>
        GetInstallCommands(markdown)
            .Where(command => command.StartsWith("dotnet add ", StringComparison.Ordinal))
            .Select(command => $"dotnet add package {command.Split(" package ")[1]}");
}
