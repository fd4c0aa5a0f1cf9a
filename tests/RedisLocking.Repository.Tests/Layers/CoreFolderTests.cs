using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Layers;

/// <summary>Checks the folders of src/RedisLocking.Core and the projects that can use each folder.</summary>
[Tier.Unit]
public sealed partial class CoreFolderTests
{
    private const string Folder = "src/RedisLocking.Core/";

    /// <summary>The next test relies on this: a project can't use a type without importing the namespace of its folder.</summary>
    [Fact]
    public void Core_namespaces_match_their_folders() => RepositoryFiles.Find(Folder, "*.cs")
        .Where(file => !RepositoryFiles.Read(file).Contains(
            $"namespace {file["src/".Length..file.LastIndexOf('/')].Replace('/', '.')};", StringComparison.Ordinal))
        .ShouldBeEmpty();

    [Fact]
    public void Core_folders_are_used_by_exactly_the_documented_projects()
    {
        var used = from file in RepositoryFiles.Find("src", "*.cs")
                   where !file.StartsWith(Folder, StringComparison.Ordinal)
                   from use in FolderUsed().Matches(RepositoryFiles.Read(file))
                   select $"{use.Groups["folder"].Value} by {file.Split('/')[1]}";
        var named = from row in Docs.MarkdownTable.Find("docs/contributing/architecture.md", "Core folder").Rows
                    from project in row[2].Split(", ")
                    select $"{row[0].Trim('`')} by {(project == "the engine" ? "RedisLocking" : $"RedisLocking.{project}")}";

        used.Distinct().Order().ShouldBe(named.Order());
    }

    [GeneratedRegex(
        @"^using (static )?RedisLocking\.Core\.(?<folder>\w+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex FolderUsed();
}
