using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Compares the notices that <c>eng/ThirdPartyNotices.targets</c> writes with the packages that each program loads at run time.</summary>
[Tier.Unit]
public sealed partial class ThirdPartyNoticesTests
{
    private static readonly Assembly TestAssembly = typeof(ThirdPartyNoticesTests).Assembly;

    public static TheoryData<string> Programs => ["RedisLocking.Cli", "RedisLocking.Server"];

    [Theory]
    [MemberData(nameof(Programs))]
    public void Notices_list_exactly_the_bundled_packages_with_a_copyright_and_a_known_license(string program)
    {
        var listedPackages = Entry().Matches(ReadNotices(program)).Select(entry => $"{entry.Groups["id"]}/{entry.Groups["version"]}");

        listedPackages.ShouldBe(GetBundledPackages(program), ignoreOrder: true);
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public void Notices_contain_the_license_files_of_the_bundled_packages(string program)
    {
        var notices = ReadNotices(program);
        var cache = TestAssembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == "NuGetPackageRoot").Value!;
        var licenseFiles = GetBundledPackages(program)
            .SelectMany(package => Directory.GetFiles(Path.Combine(cache, package.ToLowerInvariant())))
            .Where(file => LicenseFileName().IsMatch(Path.GetFileName(file)))
            .ToList();

        licenseFiles.ShouldNotBeEmpty();
        licenseFiles.Where(file => !notices.Contains(ReadText(file), StringComparison.Ordinal)).ShouldBeEmpty();
        notices.ShouldContain("==== MIT License\n\nPermission is hereby granted");
    }

    // Each result has the form "ID/VERSION".
    private static IEnumerable<string> GetBundledPackages(string program)
    {
        var dependencies = JsonNode.Parse(ReadText(Directory.GetFiles(GetOutputFolder(program), "*.deps.json").Single()))!;
        return dependencies["libraries"]!.AsObject().Where(library => (string?)library.Value!["type"] == "package").Select(library => library.Key);
    }

    private static string ReadNotices(string program) => ReadText(Path.Combine(GetOutputFolder(program), "THIRD-PARTY-NOTICES.txt"));

    private static string ReadText(string path) => File.ReadAllText(path).ReplaceLineEndings("\n").Trim();

    private static string GetOutputFolder(string program)
    {
        var configuration = TestAssembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        return RepositoryFiles.FullPath($"src/{program}/bin/{configuration}/net11.0");
    }

    // Before you add a license, check that it permits bundling and that the notices contain its terms.
    [GeneratedRegex(@"^(?<id>\S+) (?<version>\S+)\n  License: (MIT|Apache-2\.0)\n  Copyright: \S", RegexOptions.Multiline)]
    private static partial Regex Entry();

    [GeneratedRegex("licen[cs]e|notice|copying", RegexOptions.IgnoreCase)]
    private static partial Regex LicenseFileName();
}
