using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Parts;

/// <summary>Checks the solution folders and the solution filters against eng/parts.txt.</summary>
[Tier.Unit]
public sealed partial class SolutionLayoutTests
{
    private const string FilterFolder = "eng/filters";

    private static readonly PartTable Table = PartTable.Current;
    private static readonly string Solution = RepositoryFiles.Read("RedisLocking.sln").Replace('\\', '/');
    private static readonly SolutionEntry[] Entries = [.. EntryPattern().Matches(Solution).Select(SolutionEntry.From)];

    public static TheoryData<string> Parts => [.. Table.Parts];

    private static IEnumerable<SolutionEntry> Projects => Entries.Where(entry => entry.Path.EndsWith(".csproj", StringComparison.Ordinal));

    [Fact]
    public void Every_project_is_in_the_solution_folder_of_its_part()
    {
        Projects.ShouldNotBeEmpty();
        foreach (var project in Projects)
        {
            // The solution's NestedProjects section has a line "{project ID} = {folder ID}" for each project.
            var folder = Array.Find(Entries, entry => Solution.Contains($"{project.Id} = {entry.Id}", StringComparison.Ordinal));
            var folderName = folder?.Path;

            folderName.ShouldBe(Table.FindOwner(project.Path), $"{project.Path} is in the wrong solution folder.");
        }
    }

    [Theory]
    [MemberData(nameof(Parts))]
    public void Solution_filter_lists_the_projects_of_its_part_and_their_references(string part)
    {
        HashSet<string> expectedFiles = [];
        foreach (var project in Projects.Where(project => Table.FindOwner(project.Path) == part))
            AddWithReferences(project.Path, expectedFiles);
        var expectedProjects = expectedFiles.Where(file => file.EndsWith(".csproj", StringComparison.Ordinal));

        var filter = JsonNode.Parse(RepositoryFiles.Read($"{FilterFolder}/{part}.slnf"))!["solution"]!;
        var listedProjects = filter["projects"]!.AsArray().GetValues<string>().Select(path => path.Replace('\\', '/'));

        filter["path"]!.GetValue<string>().ShouldBe(@"..\..\RedisLocking.sln");
        listedProjects.ShouldBe(expectedProjects, ignoreOrder: true);
    }

    [Fact]
    public void Every_solution_filter_belongs_to_a_part() =>
        RepositoryFiles.Find(FilterFolder, "*.slnf").ShouldBe(Table.Parts.Select(part => $"{FilterFolder}/{part}.slnf"), ignoreOrder: true);

    // With a second solution or a filter in the root folder, "dotnet build" without an argument fails with MSB1011.
    [Fact]
    public void Root_folder_has_only_one_solution_file() =>
        Directory.GetFiles(RepositoryFiles.Root, "*.sln*").Select(Path.GetFileName)
            .Where(name => Path.GetExtension(name) is ".sln" or ".slnx" or ".slnf")
            .ShouldBe(["RedisLocking.sln"]);

    // Some references are defined in a property or in an imported file, so this searches the text for paths.
    private static void AddWithReferences(string file, HashSet<string> files)
    {
        if (!files.Add(file))
            return;

        var folder = Path.GetDirectoryName(RepositoryFiles.FullPath(file))!;
        foreach (Match reference in ReferencePattern().Matches(RepositoryFiles.Read(file)))
        {
            var fullPath = Path.GetFullPath(reference.Value.Replace('\\', '/'), folder);
            AddWithReferences(Path.GetRelativePath(RepositoryFiles.Root, fullPath).Replace('\\', '/'), files);
        }
    }

    [GeneratedRegex("""^Project\(.*", "(?<path>[^"]+)", "(?<id>[^"]+)""", RegexOptions.Multiline)]
    private static partial Regex EntryPattern();

    [GeneratedRegex(@"[\w./\\]+\.(csproj|targets)\b", RegexOptions.ExplicitCapture)]
    private static partial Regex ReferencePattern();

    /// <summary>A project or a solution folder. The path of a solution folder is its name.</summary>
    private sealed record SolutionEntry(string Path, string Id)
    {
        public static SolutionEntry From(Match match) => new(match.Groups["path"].Value, match.Groups["id"].Value);
    }
}
