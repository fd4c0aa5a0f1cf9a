using System.IO.Enumeration;
using System.Text.RegularExpressions;
using RedisLocking.Repository.Tests.Guide;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Parts;

/// <summary>Checks that the "run" rows of eng/parts.txt match the files and tests of the repository.</summary>
[Tier.Unit]
public sealed partial class RunRowTests
{
    private static readonly PartTable Table = PartTable.Current;
    private static readonly IReadOnlyList<ProjectFile> TestProjects = ProjectFile.ReadAll("tests");

    [Fact]
    public void Every_trigger_is_a_part_or_matches_a_file()
    {
        string[] folders = [".github", "charts", "docs", "eng", "samples", "src", "tests"];
        string[] files = ["README.md", .. folders.SelectMany(folder => RepositoryFiles.Find(folder, "*"))];
        var patterns = Table.GetRows("run").Select(row => row.Key).Except(Table.Parts);

        patterns.Where(pattern => !files.Any(file => Matches(pattern, file))).ShouldBeEmpty();
    }

    // If a target lists multiple names, one that selects no tests would otherwise be ignored without an error.
    [Fact]
    public void Every_name_in_a_target_is_a_class_or_a_folder_with_a_matching_namespace()
    {
        var missingNames =
            from target in Table.GetRows("run").SelectMany(row => row.Values)
            let fields = target.Split(':', ',')
            from name in fields.Skip(1)
            where char.IsUpper(name[0])
            let folder = GetFolder(TestProjects.Single(project => project.Name == $"RedisLocking.{fields[0]}"))
            where !IsNamespaceFolder(folder, name) && RepositoryFiles.Find(folder, $"{name}.cs").Count == 0
            select $"{fields[0]}:{name}";

        missingNames.ShouldBeEmpty();
    }

    [Fact]
    public void Page_that_a_test_project_reads_triggers_that_project()
    {
        var missingRows =
            from project in TestProjects
            where Table.Parts.Contains(Table.FindOwner(project.Path))
            from file in RepositoryFiles.Find(GetFolder(project), "*.cs")
            from match in PageRead().Matches(RepositoryFiles.Read(file))
            let page = match.Groups["page"].Value
            where !Triggers(page, project)
            select $"run {page} {project.Name["RedisLocking.".Length..]}:{Path.GetFileNameWithoutExtension(file)}";

        missingRows.ShouldBeEmpty($"Add these rows to {PartTable.Path}.");
    }

    [Fact]
    public void Page_with_a_runnable_example_triggers_the_example_tests() =>
        ExampleTests.PagePaths.Where(page => !GetTargets(page).Contains("Repository.Tests:ExampleTests")).ShouldBeEmpty($"Add rows to {PartTable.Path}.");

    // The tests of a folder are selected by their namespace, so every file in it must declare the folder's namespace or one below it.
    private static bool IsNamespaceFolder(string projectFolder, string name)
    {
        if (!Directory.Exists(RepositoryFiles.FullPath(projectFolder + name)))
            return false;

        var expectedDeclaration = $"namespace {Path.GetFileName(projectFolder.TrimEnd('/'))}.{name}";
        var files = RepositoryFiles.Find(projectFolder + name, "*.cs");
        return files.All(file => RepositoryFiles.Read(file).Contains(expectedDeclaration, StringComparison.Ordinal));
    }

    private static bool Triggers(string page, ProjectFile project) => GetTargets(page).Any(target => project.Name == $"RedisLocking.{target.Split(':')[0]}");

    private static IEnumerable<string> GetTargets(string page) => Table.GetRows("run").Where(row => Matches(row.Key, page)).SelectMany(row => row.Values);

    private static bool Matches(string pattern, string file) => FileSystemName.MatchesSimpleExpression(pattern, file, ignoreCase: false);

    private static string GetFolder(ProjectFile project) => project.Path[..(project.Path.LastIndexOf('/') + 1)];

    [GeneratedRegex("""(RepositoryRoot\.Read|GeneratedPage\.AssertIsCurrent)\("(?<page>[^"]+\.md)"[,)]""", RegexOptions.ExplicitCapture)]
    private static partial Regex PageRead();
}
