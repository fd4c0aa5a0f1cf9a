using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Extracts the opening program and the installation commands from the README.</summary>
internal static class QuickStart
{
    private const string PackPrefix = "dotnet pack ";

    private static readonly string Readme = RepositoryFiles.Read("README.md");
    private static readonly IReadOnlyList<string> Commands = GetInstallCommands(Readme);

    /// <summary>Gets the complete <c>Program.cs</c>.</summary>
    public static string Program => DocumentCode.Find("README.md", Readme).Single(code => code.Region is null).Text;

    /// <summary>Gets the command that creates the packages.</summary>
    public static string PackCommand => Commands.Single(command => command.StartsWith(PackPrefix, StringComparison.Ordinal));

    /// <summary>Gets the name of the folder to which <see cref="PackCommand"/> writes the packages.</summary>
    public static string FeedFolder => PackCommand.Split(" --output ")[1];

    /// <summary>Gets the commands that add the package source to a new <c>nuget.config</c>.</summary>
    public static string AddSourceCommand => JoinCommands("dotnet new nugetconfig", "dotnet nuget add source ");

    /// <summary>Gets the commands that add the packages to an application.</summary>
    public static string AddPackagesCommand => JoinCommands("dotnet add package ");

    /// <summary>Returns the lines of the page's <c>bash</c> block that builds and installs the packages.</summary>
    public static IReadOnlyList<string> GetInstallCommands(string markdown) =>
        markdown.ReplaceLineEndings("\n").Split("```bash\n").Skip(1)
            .Select(text => text.Split("\n```")[0])
            .Single(block => block.Contains(PackPrefix, StringComparison.Ordinal))
            .Split('\n');

    private static string JoinCommands(params string[] prefixes) =>
        string.Join(" && ", Commands.Where(command => prefixes.Any(prefix => command.StartsWith(prefix, StringComparison.Ordinal))));
}
