using System.Xml.Linq;

namespace RedisLocking.LocalFeed;

/// <summary>Represents a <c>nuget.config</c> file, which doesn't have to exist yet.</summary>
internal sealed class ConfigFile(string path)
{
    private readonly XDocument _document = Load(path);

    public string FullPath => path;

    /// <summary>Returns a section, and adds it if it doesn't exist.</summary>
    public XElement GetSection(string name)
    {
        var root = _document.Root!;
        if (root.Element(name) is null)
            root.Add(new XElement(name));

        return root.Element(name)!;
    }

    public void Save() => _document.Save(path);

    private static XDocument Load(string path)
    {
        if (!File.Exists(path))
            return new XDocument(new XElement("configuration"));

        // XDocument would interpret a path as a URI, in which '#' and '%' have a special meaning.
        using var stream = File.OpenRead(path);
        return XDocument.Load(stream);
    }
}
