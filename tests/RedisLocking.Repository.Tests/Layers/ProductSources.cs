using System.Collections.Concurrent;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Layers;

/// <summary>Compiles the projects in src. The results are cached, because binding takes most of the time of the layer tests and the part tests.</summary>
internal static class ProductSources
{
    private const string Analyzers = "RedisLocking.Analyzers";
    private const string AbstractionsFolder = "src/RedisLocking.Abstractions/";

    private static readonly ConcurrentDictionary<string, SourceFolders> Cache = new();

    public static SourceFolders Get(string project) => Cache.GetOrAdd(project, static name => name == Analyzers ? CompileAnalyzers() : Compile(name));

    private static SourceFolders Compile(string project)
    {
        var assembly = ProjectFile.Read($"src/{project}/{project}.csproj").Assembly;
        return new SourceFolders(assembly, ReadFiles(project));
    }

    // The linked files replace the reference to Abstractions. The polyfills are excluded, because this compilation targets the current runtime.
    private static SourceFolders CompileAnalyzers()
    {
        var files = ReadFiles(Analyzers).Where(file => !file.Key.StartsWith("Polyfills/", StringComparison.Ordinal)).ToDictionary();
        string[] linkedFiles =
        [
            .. RepositoryFiles.Find($"{AbstractionsFolder}Names", "*.cs"),
            .. RepositoryFiles.Find($"{AbstractionsFolder}Templates", "*.cs"),
            .. RepositoryFiles.Find("src/RedisLocking.Core/Requests/Policies", "Placeholder*.cs"),
            $"{AbstractionsFolder}Policies/AttributePlaces.cs",
            "src/RedisLocking.Core/Text/Spelling.cs",
            $"{AbstractionsFolder}Unions/UnionTypes.cs",
        ];
        foreach (var file in linkedFiles)
            files.Add($"Linked/{Path.GetFileName(file)}", RepositoryFiles.Read(file));

        return new SourceFolders("RedisLocking.Abstractions", files);
    }

    private static Dictionary<string, string> ReadFiles(string project)
    {
        var folder = $"src/{project}/";
        return RepositoryFiles.Find(folder, "*.cs").ToDictionary(file => file[folder.Length..], RepositoryFiles.Read);
    }
}
