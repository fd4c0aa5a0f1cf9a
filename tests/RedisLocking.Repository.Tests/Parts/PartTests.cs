using RedisLocking.Repository.Tests.Layers;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Parts;

/// <summary>Checks the repository against eng/parts.txt.</summary>
[Tier.System]
public sealed class PartTests
{
    private static readonly PartTable Table = PartTable.Current;
    private static readonly string[] OutputFolders = ["artifacts", "packages", "TestResults"];
    private static readonly Lazy<List<Dependency>> Dependencies = new(FindDependencies);

    [Fact]
    public void Every_folder_belongs_to_a_part()
    {
        var unassignedFolders =
            from folder in new DirectoryInfo(RepositoryFiles.Root).EnumerateDirectories()
            where !folder.Name.StartsWith('.') && !OutputFolders.Contains(folder.Name)
            from file in RepositoryFiles.Find(folder.Name, "*")
            let isHidden = file.Contains("/.", StringComparison.Ordinal)
            where !isHidden && Table.FindOwner(file) is null
            select file[..file.LastIndexOf('/')];

        unassignedFolders.Distinct().ShouldBeEmpty($"Add the folder, or its new file, to a 'path' row in {PartTable.Path}.");
    }

    [Fact]
    public void Table_has_only_known_row_types_and_owners()
    {
        Table.RowTypes.ShouldBeSubsetOf(["part", "path", "allow", "run", "command", "layer"]);
        Table.GetRows("path").Select(row => row.Key).Distinct().ShouldBe([.. Table.Parts, "Repository", "Shared"], ignoreOrder: true);
    }

    [Fact]
    public void Every_assigned_path_exists_and_has_one_owner()
    {
        var paths = Table.GetRows("path").SelectMany(row => row.Values).ToList();

        paths.ShouldBeUnique();
        paths.Where(path => !Exists(path)).ShouldBeEmpty();
    }

    [Fact]
    public void Parts_use_only_preceding_parts_so_they_form_no_cycle()
    {
        List<string> precedingParts = [];
        foreach (var row in Table.GetRows("part"))
        {
            row.Values.ShouldBeSubsetOf(precedingParts);
            precedingParts.Add(row.Key);
        }
    }

    [Fact]
    public void Code_uses_only_the_parts_that_its_part_lists()
    {
        var violations =
            from dependency in Dependencies.Value
            where !Table.MayUse(dependency.File, dependency.UsedFile)
            select $"{dependency.File} ({Table.FindOwner(dependency.File)}) uses {dependency.UsedFile} ({Table.FindOwner(dependency.UsedFile)})";

        string.Join('\n', violations).ShouldBeEmpty();
    }

    // This also proves that the check finds dependencies between projects.
    [Fact]
    public void Every_allowed_exception_is_in_use()
    {
        var unusedExceptions =
            from row in Table.GetRows("allow")
            from usedPath in row.Values
            where !Dependencies.Value.Exists(dependency => dependency.Connects(row.Key, usedPath))
            select $"{row.Key} {usedPath}";

        unusedExceptions.ShouldBeEmpty();
    }

    private static bool Exists(string path) =>
        path.EndsWith('/') ? Directory.Exists(RepositoryFiles.FullPath(path)) : File.Exists(RepositoryFiles.FullPath(path));

    // The analyzers reference no other project, which ProjectReferenceTests checks.
    private static List<Dependency> FindDependencies()
    {
        var projectsByAssembly = ProjectFile.ReadAll("src")
            .Where(project => !project.IsAnalyzer)
            .ToDictionary(project => project.Assembly, project => project.Name);
        var dependencies =
            from project in projectsByAssembly.Values
            from use in ProductSources.Get(project).TypeUses
            let usedProject = projectsByAssembly.GetValueOrDefault(use.Type.ContainingAssembly?.Name ?? "")
            where usedProject is not null
            from usedFile in ProductSources.Get(usedProject).FindDeclaringFiles(use.Type)
            select new Dependency($"src/{project}/{use.File}", $"src/{usedProject}/{usedFile}");
        return [.. dependencies.Distinct()];
    }

    private sealed record Dependency(string File, string UsedFile)
    {
        public bool Connects(string path, string usedPath) => PartTable.Contains(path, File) && PartTable.Contains(usedPath, UsedFile);
    }
}
