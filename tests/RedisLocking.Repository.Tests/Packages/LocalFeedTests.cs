using System.IO.Compression;
using System.Text;
using System.Xml.Linq;
using NuGet.Configuration;
using RedisLocking.LocalFeed;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Tests how <c>eng/LocalFeed</c> changes an application's folder. NuGet's own reader determines what the configuration means.</summary>
[Tier.Unit]
public sealed class LocalFeedTests : IDisposable
{
    private const string Id = "RedisLocking.Core";

    private static readonly string[] OtherIds = ["MediatR", "Company.Billing", "RedisLocking.Community"];

    private static readonly string[] SourceSections =
    [
        "",
        "<packageSources/>",
        "<packageSources>\n\t<clear/>\n\t<add\n\t\tkey='public' value='mirror'/>\n\t<!-- </packageSources> -->\n</packageSources >",
        "<packageSources><add key='R&amp;D für alle' value='company' /></packageSources>",
        "<packageSources><add key='local' value='./local-feed/' /></packageSources>",
        "<packageSources><add key='Local-Feed' value='company' /></packageSources>",
        "<packageSources><add key='off' value='local-feed' /></packageSources><disabledPackageSources><add key='off' value='true' /></disabledPackageSources>",
    ];

    private static readonly string[] MappingSections =
    [
        "",
        "<packageSourceMapping/>",
        "<packageSourceMapping><clear /></packageSourceMapping>",
        Map(("public", "*")),
        Map(("public", "Company.*"), ("local", "RedisLocking*")),
        Map(("public", "RedisLocking.*")),
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-feed-");
    private readonly string _application;

    public LocalFeedTests()
    {
        _application = _folder.CreateSubdirectory("My App").FullName;
        WriteInheritedConfig(mapping: "");
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 100)];

    private string FeedFolder => Path.Combine(_application, "local-feed");

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Adding_the_feed_keeps_the_existing_settings_and_the_sources_of_other_packages(int seed)
    {
        var path = WriteRandomConfig(new Random(seed));
        var original = ReadNodes(path);
        var originalSources = OtherIds.ToDictionary(id => id, GetSources);

        Install();

        GetSources(Id).ShouldBe([FeedFolder]);
        OtherIds.ShouldAllBe(id => GetSources(id).SequenceEqual(originalSources[id]));
        Directory.GetFiles(_application).ShouldHaveSingleItem();
        original.Except(ReadNodes(path)).ShouldBeEmpty();
        var changed = File.ReadAllBytes(path);

        Install();

        File.ReadAllBytes(path).ShouldBe(changed);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Configuration_with_a_byte_order_mark_is_extended(string encoding)
    {
        const string Text = "<configuration><packageSources><clear /><add key='müller' value='müller' /></packageSources></configuration>";
        File.WriteAllText(Path.Combine(_application, "nuget.config"), Text, Encoding.GetEncoding(encoding));

        Install();

        GetSources(Id).ShouldBe([FeedFolder]);
        GetSources("MediatR").ShouldBe([Path.Combine(_application, "müller")]);
    }

    [Fact]
    public void New_configuration_still_maps_other_packages_on_a_machine_without_the_inherited_mapping()
    {
        WriteInheritedConfig(Map(("public", "*")));
        Install();

        WriteInheritedConfig(mapping: "");

        GetSources("MediatR").ShouldBe([Path.Combine(_folder.FullName, "public")]);
    }

    [Fact]
    public void Feed_is_not_added_if_another_source_is_mapped_to_the_same_package()
    {
        WriteInheritedConfig(Map(("public", Id)));

        Should.Throw<InstallException>(() => Install()).Message.ShouldContain($"already maps {Id} to the source 'public'");

        Directory.GetFileSystemEntries(_application).ShouldBeEmpty();
    }

    [Fact]
    public void Different_build_is_added_to_the_feed_only_under_an_unused_version()
    {
        Install();

        Should.Throw<InstallException>(() => Install(code: "changed")).Message.ShouldContain("--package-version 1.0.0.1");
        Install("1.0.0.1", code: "changed");
        Should.Throw<InstallException>(() => Install("1.0.0.1", code: "changed again")).Message.ShouldContain("--package-version 1.0.0.2");

        Package.ReadAll(FeedFolder, [Id]).Select(package => package.Version).ShouldBe(["1.0.0", "1.0.0.1"], ignoreOrder: true);
    }

    [Fact]
    public void Folder_with_only_some_packages_is_rejected_with_the_names_of_the_others()
    {
        Install();

        var error = Should.Throw<InstallException>(() => Package.ReadAll(FeedFolder, PackageBuilder.GetPackageIds()));

        var missingIds = error.Message.Split("missing: ")[1].TrimEnd('.').Split(", ");
        missingIds.ShouldBe(PackedProjects.All.Where(project => !project.IsTool).Select(project => project.Name).Except([Id]), ignoreOrder: true);
    }

    [Fact]
    public void Feed_contains_every_library_but_no_tool_and_can_be_the_source_of_another_feed()
    {
        var release = _folder.CreateSubdirectory("release").FullName;
        foreach (var project in PackedProjects.All)
            File.WriteAllText(Path.Combine(release, $"{project.Name}.1.0.0.nupkg"), "");

        Feed.Install(new FeedConfiguration(_application), Package.ReadAll(release, PackageBuilder.GetPackageIds()), TextWriter.Null);

        var libraries = PackedProjects.All.Where(project => !project.IsTool).Select(project => $"{project.Name}.1.0.0.nupkg").ToList();
        Directory.GetFiles(FeedFolder, "*.nupkg").Select(Path.GetFileName).ShouldBe(libraries, ignoreOrder: true);
        Package.ReadAll(FeedFolder, PackageBuilder.GetPackageIds()).Count.ShouldBe(libraries.Count);
    }

    [Fact]
    public void Configuration_with_an_unusual_file_name_is_not_duplicated()
    {
        File.WriteAllText(Path.Combine(_application, "Nuget.config"), "<configuration />");
        var isCaseSensitive = !File.Exists(Path.Combine(_application, "nuget.config"));

        if (isCaseSensitive)
            Should.Throw<InstallException>(() => Install()).Message.ShouldContain("Rename it to nuget.config");
        else
            Install();

        Directory.GetFiles(_application).ShouldHaveSingleItem();
    }

    [Fact]
    public void Configuration_in_a_subfolder_is_reported()
    {
        Install().ShouldNotContain("Warning");
        var nested = Path.Combine(Directory.CreateDirectory(Path.Combine(_application, "Api")).FullName, "NuGet.Config");
        File.WriteAllText(nested, "<configuration />");

        Install().ShouldContain($"Warning: '{nested}' wasn't changed");
    }

    [Fact]
    public void Usable_sources_are_reported_only_when_the_installer_enables_mapping()
    {
        File.WriteAllText(Path.Combine(_application, "nuget.config"),
            """
            <configuration>
              <packageSources><add key='company' value='company' /><add key='off' value='off' /></packageSources>
              <disabledPackageSources><add key='off' value='true' /></disabledPackageSources>
            </configuration>
            """);

        var output = Install();

        output.ShouldContain("usable for other packages: 'company', 'public'.");
        output.ShouldContain("RestoreAdditionalProjectSources");
        Install().ShouldNotContain("usable");
    }

    [Fact]
    public void Installer_prints_the_Dockerfile_instructions_for_the_feed() =>
        Install().ShouldContain("'COPY nuget.config .' and 'COPY local-feed/ local-feed/'");

    public void Dispose() => _folder.Delete(recursive: true);

    private static string Map(params (string Key, string Pattern)[] entries)
    {
        var sources = entries.Select(entry => $"<packageSource key='{entry.Key}'><package pattern='{entry.Pattern}'/></packageSource>\n");
        return $"<packageSourceMapping>\n{string.Concat(sources)}</packageSourceMapping>";
    }

    // Returns each comment, and the name and attributes of each element.
    private static List<string> ReadNodes(string path)
    {
        using var stream = File.OpenRead(path);
        var nodes = XDocument.Load(stream).DescendantNodes();
        return [.. nodes.Select(node => node is XElement element ? $"{element.Name} {string.Join(' ', element.Attributes())}" : node.ToString())];
    }

    private string WriteRandomConfig(Random random)
    {
        WriteInheritedConfig(Pick(MappingSections));
        var encoding = Pick(new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), Encoding.UTF8, Encoding.Unicode, Encoding.Latin1);
        var text = $"<?xml version='1.0' encoding='{encoding.WebName}'?>\n<configuration>\n{Pick(SourceSections)}\n{Pick(MappingSections)}\n</configuration>";
        var path = Path.Combine(_application, Pick("nuget.config", "NuGet.config", "NuGet.Config"));
        File.WriteAllText(path, text.ReplaceLineEndings(Pick("\n", "\r\n", "\r", " ")), encoding);
        return path;

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    private void WriteInheritedConfig(string mapping) =>
        File.WriteAllText(Path.Combine(_folder.FullName, "nuget.config"),
            $"<configuration><packageSources><clear /><add key='public' value='public' /></packageSources>{mapping}</configuration>");

    // Returns the messages for the user.
    private string Install(string version = "1.0.0", string code = "original")
    {
        var contents = _folder.CreateSubdirectory("contents").FullName;
        var built = _folder.CreateSubdirectory(Path.GetRandomFileName()).FullName;
        File.WriteAllText(Path.Combine(contents, $"{Id}.dll"), code);
        ZipFile.CreateFromDirectory(contents, Path.Combine(built, $"{Id}.{version}.nupkg"));

        using var output = new StringWriter();
        Feed.Install(new FeedConfiguration(_application), Package.ReadAll(built, [Id]), output);
        return output.ToString();
    }

    // Returns the folders that a restore would search for the package.
    private List<string> GetSources(string packageId)
    {
        var settings = NuGet.Configuration.Settings.LoadDefaultSettings(_application);
        var mapping = PackageSourceMapping.GetPackageSourceMapping(settings);
        return
        [
            .. SettingsUtility.GetEnabledSources(settings)
                .Where(source => !mapping.IsEnabled || mapping.GetConfiguredPackageSources(packageId).Contains(source.Name))
                .Select(source => Path.TrimEndingDirectorySeparator(Path.GetFullPath(source.Source))),
        ];
    }
}
