using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Extracts the quick start commands and program from the README.</summary>
internal static class QuickStart
{
    private static readonly string Text = RepositoryFiles.Read("README.md").ReplaceLineEndings("\n")
        .Split("<!-- quick start -->")[1].Split("<!-- /quick start -->")[0];

    /// <summary>Gets the complete <c>Program.cs</c>.</summary>
    public static string Program { get; } = DocumentCode.Find("README.md", Text).ShouldHaveSingleItem().Text;

    /// <summary>Gets the command that creates the packages.</summary>
    public static string Pack => Commands[0];

    /// <summary>Gets the commands that add the package source to a new <c>nuget.config</c>.</summary>
    public static string AddSource => string.Join(" && ", Commands[1..3]);

    /// <summary>Gets the commands that add the packages to an application.</summary>
    public static string Add => string.Join(" && ", Commands[3..]);

    private static string[] Commands { get; } = Text.Split("```sh\n")[1].Split("\n```")[0].Split('\n');
}
