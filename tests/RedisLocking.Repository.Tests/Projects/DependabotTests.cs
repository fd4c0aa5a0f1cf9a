using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Projects;

[Tier.Unit]
public sealed partial class DependabotTests
{
    [Fact]
    public void Dependabot_does_not_raise_the_minimum_version_of_a_library_dependency()
    {
        var configuration = RepositoryFiles.Read(".github/dependabot.yml");
        var ignoredPatterns = AlwaysIgnored().Matches(configuration).Select(match => match.Groups["pattern"].Value).ToList();
        var libraries = ProjectFile.ReadAll("src").Where(project => project.Name is not ("RedisLocking.Server" or "RedisLocking.Cli"));
        var packages = libraries.SelectMany(project => project.GetReferencedPackages()).ToHashSet(StringComparer.Ordinal);

        packages.ShouldContain("StackExchange.Redis");
        packages.Where(package => !ignoredPatterns.Exists(pattern => FileSystemName.MatchesSimpleExpression(pattern, package))).ShouldBeEmpty();
    }

    [GeneratedRegex(@"- dependency-name: (?<pattern>\S+)\r?\n(?! +(update-types|versions):)", RegexOptions.ExplicitCapture)]
    private static partial Regex AlwaysIgnored();
}
