using System.Text.RegularExpressions;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that the tables in tests/README.md are complete and refer to existing folders.</summary>
[Tier.Unit]
public sealed partial class TestMapTests
{
    private const string Page = "tests/README.md";

    private static readonly IReadOnlyList<IReadOnlyList<string>> SourceRows = MarkdownTable.Find(Page, "Source project").Rows;

    private static readonly IReadOnlyList<IReadOnlyList<string>> EfCoreRows = MarkdownTable.Find(Page, "EF Core folder").Rows;

    private static readonly Dictionary<string, string> SourceProjects = ProjectFile.ReadAll("src").ToDictionary(GetShortName, GetFolder);

    private static readonly Dictionary<string, string> TestProjects = ProjectFile.ReadAll("tests")
        .Where(project => project.Name.EndsWith("Tests", StringComparison.Ordinal))
        .ToDictionary(GetShortName, GetFolder);

    [Fact]
    public void Test_map_describes_every_test_project()
    {
        var listed = MarkdownTable.Find(Page, "Test project").Rows.Select(row => $"tests/{row[0].Trim('`')}/");

        listed.ShouldBe(TestProjects.Values.Select(RemovePrefix), ignoreOrder: true);
    }

    [Fact]
    public void Test_map_lists_every_source_project_and_folder()
    {
        var cellsByProject = SourceRows.ToLookup(row => row[0].Trim('`'), row => row[1]);

        cellsByProject.Select(cells => cells.Key).ShouldBe(SourceProjects.Keys, ignoreOrder: true);
        foreach (var cells in cellsByProject.Where(cells => !cells.Contains("All")))
            cells.SelectMany(MarkdownTable.GetCodeSpans).Order().ShouldBe(GetSubfolders(SourceProjects[cells.Key]).Order(), $"Update {cells.Key} in {Page}.");
    }

    [Fact]
    public void Test_map_refers_only_to_existing_test_folders()
    {
        var locations =
            from row in SourceRows
            from sourceFolder in MarkdownTable.GetCodeSpans(row[1]).DefaultIfEmpty("*")
            from location in MarkdownTable.GetCodeSpans(row[2])
            select location.Replace("*", sourceFolder, StringComparison.Ordinal);
        var testFolders = TestProjects.SelectMany(project => GetSubfolders(project.Value).Select(folder => $"{project.Key}/{folder}"));

        locations.Except(TestProjects.Keys).Except(testFolders).ShouldBeEmpty();
    }

    [Fact]
    public void Test_map_has_a_filter_for_every_folder_of_the_EF_Core_package() =>
        EfCoreRows.Select(row => row[0].Trim('`')).ShouldBe(GetSubfolders(SourceProjects["EntityFrameworkCore"]), ignoreOrder: true);

    // A name that selects no tests would otherwise be ignored without an error.
    [Fact]
    public void Every_name_in_an_EF_Core_filter_is_a_test_folder_or_a_concrete_class()
    {
        var project = TestProjects["EntityFrameworkCore.Tests"];
        var sources = string.Concat(RepositoryFiles.Find(project, "*.cs").Select(RepositoryFiles.Read));
        var concreteClasses = ConcreteClass().Matches(sources).Select(match => match.Groups["name"].Value);
        var names = EfCoreRows.SelectMany(row => row[1].Trim('`').Split(','));

        names.Except(GetSubfolders(project)).Except(concreteClasses).ShouldBeEmpty();
    }

    private static IEnumerable<string> GetSubfolders(string folder) => RepositoryFiles.Find(folder, "*.cs")
        .Select(file => file[folder.Length..].Split('/'))
        .Where(segments => segments.Length > 1)
        .Select(segments => segments[0])
        .Distinct();

    private static string GetShortName(ProjectFile project) => RemovePrefix(project.Name);

    private static string GetFolder(ProjectFile project) => project.Path[..(project.Path.LastIndexOf('/') + 1)];

    private static string RemovePrefix(string name) => name.Replace("RedisLocking.", "", StringComparison.Ordinal);

    [GeneratedRegex(@"public sealed (partial )?class (?<name>\w+)", RegexOptions.ExplicitCapture)]
    private static partial Regex ConcreteClass();
}
