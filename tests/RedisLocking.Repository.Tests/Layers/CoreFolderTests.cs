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
        .Where(file => !RepositoryFiles.Read(file).Contains($"namespace {GetExpectedNamespace(file)};", StringComparison.Ordinal))
        .ShouldBeEmpty();

    [Fact]
    public void Core_folders_are_used_by_exactly_the_documented_projects()
    {
        var used = from file in RepositoryFiles.Find("src", "*.cs")
                   where !file.StartsWith(Folder, StringComparison.Ordinal)
                   from use in FolderUsed().Matches(RepositoryFiles.Read(file))
                   select $"{use.Groups["folder"].Value} by {file.Split('/')[1]}";
        var documented = from row in Docs.MarkdownTable.Find("docs/contributing/architecture.md", "Core folder").Rows
                         let folder = row[0].Trim('`')
                         from shortName in row[2].Split(", ")
                         let project = shortName == "the engine" ? "RedisLocking" : $"RedisLocking.{shortName}"
                         select $"{folder} by {project}";

        used.Distinct().Order().ShouldBe(documented.Order());
    }

    private static string GetExpectedNamespace(string file) => file["src/".Length..file.LastIndexOf('/')].Replace('/', '.');

    [GeneratedRegex(
        @"^using (static )?RedisLocking\.Core\.(?<folder>\w+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex FolderUsed();
}
