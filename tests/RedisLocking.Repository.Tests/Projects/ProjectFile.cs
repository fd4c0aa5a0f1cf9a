using System.Xml.Linq;

namespace RedisLocking.Repository.Tests.Projects;

/// <summary>Reads a project, props, or targets file without evaluating it.</summary>
internal sealed class ProjectFile
{
    private readonly XDocument _document;

    private ProjectFile(string path)
    {
        Path = path;
        _document = XDocument.Parse(RepositoryFiles.Read(path));
    }

    public string Path { get; }

    public string Name => System.IO.Path.GetFileNameWithoutExtension(Path);

    /// <summary>Gets the name of the output assembly.</summary>
    public string Assembly => GetProperty("AssemblyName") ?? Name;

    /// <summary>Gets a value indicating whether the project is a .NET tool, whose package includes its dependencies.</summary>
    public bool IsTool => GetProperty("PackAsTool") == "true";

    /// <summary>Gets a value indicating whether the project is a compiler extension, whose types applications never reference.</summary>
    public bool IsAnalyzer => GetProperty("IsRoslynComponent") == "true";

    public static ProjectFile Read(string path) => new(path);

    public static IReadOnlyList<ProjectFile> ReadAll(string folder) =>
        [.. RepositoryFiles.Find(folder, "*.csproj").Select(Read)];

    public IEnumerable<XElement> GetItems(string kind) => _document.Descendants(kind);

    public string? GetProperty(string name) => _document.Descendants(name).LastOrDefault()?.Value;

    /// <summary>Returns the referenced projects, excluding references that only affect the build order.</summary>
    public IEnumerable<string> GetReferencedProjects() =>
        GetItems("ProjectReference")
            .Where(reference => (string?)reference.Attribute("ReferenceOutputAssembly") != "false")
            .Select(reference => ((string)reference.Attribute("Include")!).Replace('\\', '/'))
            .Select(System.IO.Path.GetFileNameWithoutExtension)!;

    public IEnumerable<string> GetReferencedPackages() =>
        GetItems("PackageReference").Select(reference => (string?)reference.Attribute("Include")).OfType<string>();
}
