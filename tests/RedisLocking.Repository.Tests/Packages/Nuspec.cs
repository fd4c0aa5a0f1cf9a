using System.IO.Compression;
using System.Xml.Linq;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Reads the manifest of a package. The XML namespace depends on the elements in use, so elements are matched by local name.</summary>
internal sealed class Nuspec(XDocument document)
{
    /// <summary>Gets the version range of each dependency, as written.</summary>
    public IReadOnlyDictionary<string, string> Dependencies =>
        GetElements("dependency").ToDictionary(dependency => (string)dependency.Attribute("id")!, dependency => (string)dependency.Attribute("version")!);

    /// <summary>Gets the RedisLocking dependencies whose analyzers are excluded, which is the NuGet default.</summary>
    public IEnumerable<string> DependenciesWithoutAnalyzers =>
        GetElements("dependency")
            .Where(dependency => ((string?)dependency.Attribute("exclude"))?.Contains("Analyzers", StringComparison.Ordinal) is true)
            .Select(dependency => (string)dependency.Attribute("id")!)
            .Where(id => id.StartsWith("RedisLocking", StringComparison.Ordinal));

    public string? RepositoryAddress => (string?)GetElements("repository").Single().Attribute("url");

    public static async Task<Nuspec> ReadAsync(ZipArchive package)
    {
        await using var stream = await package.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).OpenAsync();
        return new Nuspec(await XDocument.LoadAsync(stream, LoadOptions.None, CancellationToken.None));
    }

    public string? GetValue(string name) => GetElements(name).SingleOrDefault()?.Value;

    private IEnumerable<XElement> GetElements(string name) => document.Descendants().Where(element => element.Name.LocalName == name);
}
