using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that only contributor pages refer to tests, and that those tests exist.</summary>
[Tier.Unit]
public sealed partial class NamedTestTests
{
    private static readonly IReadOnlyList<string> ContributorPages = RepositoryFiles.Find("docs/contributing", "*.md");

    [Fact]
    public void Every_test_mentioned_in_a_page_exists()
    {
        var sources = string.Concat(RepositoryFiles.Find("tests", "*.cs").Select(RepositoryFiles.Read));
        var mentionedTests = ContributorPages.SelectMany(page => FindTestNames(RepositoryFiles.Read(page))).ToHashSet(StringComparer.Ordinal);

        mentionedTests.Count.ShouldBeGreaterThan(50);
        mentionedTests.Where(name => !sources.Contains(name, StringComparison.Ordinal)).ShouldBeEmpty();
    }

    [Fact]
    public void User_pages_do_not_mention_tests()
    {
        string[] pages = [.. RepositoryDocuments.Paths, "CHANGELOG.md", "SECURITY.md", .. RepositoryFiles.Find("charts", "*.md")];

        pages.Except(ContributorPages, StringComparer.Ordinal)
            .SelectMany(page => FindTestNames(RepositoryFiles.Read(page)).Select(name => $"{page}: move {name} to docs/contributing/protocol.md"))
            .ShouldBeEmpty();
    }

    [Theory]
    [InlineData("`A_lease_is_lost` and `LeaseTests`", new[] { "A_lease_is_lost", "LeaseTests" })]
    [InlineData("`Parse_Nothing_Throws`", new[] { "Parse_Nothing_Throws" })]
    [InlineData("`OTEL_EXPORTER_OTLP_ENDPOINT`, `TestLocks` and `max_hold`", new string[0])]
    public void Test_name_pattern_matches_only_test_methods_and_classes(string markdown, string[] names) => FindTestNames(markdown).ShouldBe(names);

    // All-uppercase names are environment variables.
    private static IEnumerable<string> FindTestNames(string markdown) =>
        TestName().Matches(markdown).Select(match => match.Groups["name"].Value).Where(name => name.Any(char.IsLower));

    [GeneratedRegex("`(?<name>[A-Z][A-Za-z0-9]*((_[A-Za-z0-9]+){2,}|Tests))`", RegexOptions.ExplicitCapture)]
    private static partial Regex TestName();
}
