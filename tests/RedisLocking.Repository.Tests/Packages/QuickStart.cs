using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>What the README tells a new user to type and to paste.</summary>
internal static class QuickStart
{
    private static readonly string Text = RepositoryFiles.Read("README.md").ReplaceLineEndings("\n")
        .Split("<!-- quick start -->")[1].Split("<!-- /quick start -->")[0];

    /// <summary>The complete <c>Program.cs</c>.</summary>
    public static string Program { get; } = DocumentCode.Find("README.md", Text).ShouldHaveSingleItem().Text;

    /// <summary>The command that makes the packages.</summary>
    public static string Pack => Commands[0];

    /// <summary>The commands that name the packages as a source in a new <c>nuget.config</c>.</summary>
    public static string AddSource => string.Join(" && ", Commands[1..3]);

    /// <summary>The commands that add the packages to an application.</summary>
    public static string Add => string.Join(" && ", Commands[3..]);

    private static string[] Commands { get; } = Text.Split("```sh\n")[1].Split("\n```")[0].Split('\n');
}
