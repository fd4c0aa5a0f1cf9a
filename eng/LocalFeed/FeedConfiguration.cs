using System.Xml.Linq;
using NuGet.Configuration;

namespace RedisLocking.LocalFeed;

/// <summary>Makes the local feed the only source of the RedisLocking packages, and keeps the configured sources of all other packages.</summary>
internal sealed class FeedConfiguration
{
    private const string FeedName = "local-feed";
    private const string DefaultFileName = "nuget.config";
    private const string SourcesSection = "packageSources";
    private const string MappingSection = "packageSourceMapping";

    private static readonly StringComparer IgnoreCase = StringComparer.OrdinalIgnoreCase;

    private readonly ConfigFile _file;
    private readonly List<PackageSource> _sources;
    private readonly IReadOnlyList<PackageSourceMappingSourceItem> _mappings;

    /// <summary>Reads the settings that apply to a folder, including those of its parent folders, the user and the machine.</summary>
    public FeedConfiguration(string folder)
    {
        var settings = Settings.LoadDefaultSettings(folder, configFileName: null, new XPlatMachineWideSetting());
        _sources = [.. new PackageSourceProvider(settings).LoadPackageSources()];
        _mappings = new PackageSourceMappingProvider(settings).GetPackageSourceMappingItems();

        _file = new ConfigFile(GetConfigPath(folder));
        FeedFolder = Path.Combine(folder, FeedName);
        CacheFolder = SettingsUtility.GetGlobalPackagesFolder(settings);
    }

    public string FeedFolder { get; }

    public string CacheFolder { get; }

    public string FileName => Path.GetFileName(_file.FullPath);

    /// <summary>Gets a value indicating whether package source mapping was enabled before the feed was added.</summary>
    public bool HadMapping => _mappings.Count > 0;

    /// <summary>Gets the names of the enabled sources that existed before the feed was added.</summary>
    public IEnumerable<string> ExistingSourceNames => _sources.Where(source => source.IsEnabled).Select(source => source.Name);

    /// <summary>Adds the feed and its mapping in memory. <see cref="Save"/> writes them.</summary>
    public void AddFeed(IReadOnlyList<string> packageIds)
    {
        var key = FindFeedKey() ?? AddSource();
        ThrowIfMappedToAnotherSource(key, packageIds);

        // As soon as one source is mapped, NuGet ignores the sources that aren't.
        if (!_file.GetSection(MappingSection).Elements("packageSource").Any())
            MapExistingSources();

        // A complete ID takes precedence over every pattern with a wildcard.
        Map(key, packageIds);
    }

    /// <summary>Returns the configuration files in subfolders, which inherit the mapping but can have other sources.</summary>
    public IEnumerable<string> FindNestedFiles()
    {
        var folder = Path.GetDirectoryName(_file.FullPath)!;
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            MatchCasing = MatchCasing.CaseInsensitive,
            AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint,
        };
        return Directory.EnumerateFiles(folder, DefaultFileName, options).Where(path => Path.GetDirectoryName(path) != folder);
    }

    public void Save() => _file.Save();

    private static string GetConfigPath(string folder)
    {
        var existing = Settings.OrderedSettingsFileNames.Select(name => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
        if (existing is not null)
            return existing;

        // On Linux, NuGet reads only three spellings of the name. A second file would collide with another spelling in a checkout on Windows.
        var ignored = Directory.EnumerateFiles(folder).FirstOrDefault(path => IgnoreCase.Equals(Path.GetFileName(path), DefaultFileName));
        if (ignored is not null)
            throw new InstallException($"NuGet ignores '{ignored}' on this system. Rename it to {DefaultFileName}, and run the command again.");

        return Path.Combine(folder, DefaultFileName);
    }

    // An inherited source doesn't count, because other machines might not have it.
    private string? FindFeedKey() =>
        _sources.Find(source => source.IsEnabled && IsFeedFolder(source) && FindEntry(SourcesSection, source.Name) is not null)?.Name;

    private bool IsFeedFolder(PackageSource source) => source.IsLocal && Path.GetRelativePath(FeedFolder, source.Source) == ".";

    private string AddSource()
    {
        var key = FeedName;
        for (var number = 2; _sources.Exists(source => IgnoreCase.Equals(source.Name, key)); number++)
            key = $"{FeedName}-{number}";

        _file.GetSection(SourcesSection).Add(new XElement("add", new XAttribute("key", key), new XAttribute("value", FeedName)));
        return key;
    }

    private void ThrowIfMappedToAnotherSource(string feedKey, IReadOnlyList<string> packageIds)
    {
        foreach (var mapping in _mappings.Where(mapping => !IgnoreCase.Equals(mapping.Key, feedKey)))
        {
            var conflict = GetPatterns(mapping).Intersect(packageIds, IgnoreCase).FirstOrDefault();
            if (conflict is not null)
            {
                throw new InstallException(
                    $"'{mapping.ConfigPath}' already maps {conflict} to the source '{mapping.Key}'. " +
                    "Use that source, or remove the RedisLocking packages from its mapping and run the command again.");
            }
        }
    }

    private void MapExistingSources()
    {
        if (HadMapping)
        {
            // Inherited mappings are repeated, because other machines might not have them.
            foreach (var mapping in _mappings)
                Map(mapping.Key, GetPatterns(mapping));
        }
        else
        {
            foreach (var source in _sources)
                Map(source.Name, ["*"]);
        }
    }

    private void Map(string key, IEnumerable<string> patterns)
    {
        if (FindEntry(MappingSection, key) is null)
            _file.GetSection(MappingSection).Add(new XElement("packageSource", new XAttribute("key", key)));

        foreach (var pattern in patterns)
        {
            var entry = FindEntry(MappingSection, key)!;
            if (!entry.Elements().Any(package => HasAttribute(package, "pattern", pattern)))
                entry.Add(new XElement("package", new XAttribute("pattern", pattern)));
        }
    }

    private XElement? FindEntry(string section, string key) => _file.GetSection(section).Elements().LastOrDefault(entry => HasAttribute(entry, "key", key));

    private static bool HasAttribute(XElement element, string name, string value) => IgnoreCase.Equals(element.Attribute(name)?.Value, value);

    private static IEnumerable<string> GetPatterns(PackageSourceMappingSourceItem mapping) => mapping.Patterns.Select(item => item.Pattern.Trim());
}
