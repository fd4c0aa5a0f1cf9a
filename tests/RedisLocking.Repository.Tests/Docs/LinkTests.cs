using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that the relative links in the documents refer to existing files and headings.</summary>
[Tier.Unit]
public sealed partial class LinkTests
{
    private const string DocumentationIndex = "docs/README.md";

    internal static readonly IReadOnlyList<string> Documents =
    [
        .. RepositoryDocuments.Paths, "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", .. RepositoryFiles.Find("charts", "*.md"),
        "tests/README.md", .. RepositoryFiles.Find("tests/RedisLocking.Benchmarks", "README.md"),
    ];

    private static readonly IReadOnlyList<string> ContributorPages = RepositoryFiles.Find("docs/contributing", "*.md");

    [Fact]
    public void Documents_have_no_broken_links() =>
        LinkRules.FindViolations([.. Documents.Select(MarkdownPage.Read)], path => File.Exists(RepositoryFiles.FullPath(path))).ShouldBeEmpty();

    [Fact]
    public void Documents_link_to_pages_instead_of_only_mentioning_their_file_names() =>
        Documents.SelectMany(path => PageNameInCodeSpan().Matches(RepositoryFiles.Read(path)).Select(match => $"{path}: {match.Value}")).ShouldBeEmpty();

    [Fact]
    public void Documentation_index_links_to_every_page()
    {
        var pages = RepositoryFiles.Find("docs", "*.md").Except([DocumentationIndex]);

        pages.Except(GetLinkedFiles(DocumentationIndex)).ShouldBeEmpty();
    }

    [Fact]
    public void Contributor_indexes_link_to_every_contributor_page() =>
        ContributorPages.Except(GetLinkedFiles("CONTRIBUTING.md")).Except(GetLinkedFiles("docs/contributing/architecture.md")).ShouldBeEmpty();

    [Fact]
    public void Page_that_released_analyzers_refer_to_still_exists() => Documents.ShouldContain("docs/analyzers.md");

    [Theory]
    [InlineData("[a](b.md)")]
    [InlineData("[a](b.md#one-two)")]
    [InlineData("[a](b.md#one-two-1)")]
    [InlineData("[`[x]` a](./b.md)")]
    [InlineData("[a](../docs/b.md)")]
    [InlineData("[a](https://example.org/nothing)")]
    [InlineData("```\n[a](nothing.md)\n```")]
    [InlineData("`[a](nothing.md)`")]
    public void Valid_link_is_not_reported(string markdown) => FindViolations(markdown).ShouldBeEmpty();

    [Theory]
    [InlineData("[a](nothing.md)", "docs/a.md: nothing.md leads to docs/nothing.md, which does not exist")]
    [InlineData("[a](docs/b.md)", "docs/a.md: docs/b.md leads to docs/docs/b.md, which does not exist")]
    [InlineData("[a](b.md#three)", "docs/a.md: docs/b.md has no heading for b.md#three")]
    [InlineData("[a](#one-two)", "docs/a.md: docs/a.md has no heading for #one-two")]
    [InlineData("[a](../../b.md)", "docs/a.md: ../../b.md leads to ../../b.md, which does not exist")]
    public void Broken_link_is_reported(string markdown, string violation) => FindViolations(markdown).ShouldBe([violation]);

    private static IEnumerable<string> GetLinkedFiles(string page) => MarkdownPage.Read(page).Links.Select(link => LinkRules.Resolve(page, link.Split('#')[0]));

    private static IReadOnlyList<string> FindViolations(string markdown)
    {
        MarkdownPage[] pages = [MarkdownPage.Parse("docs/a.md", markdown), MarkdownPage.Parse("docs/b.md", "# One, *two*\n\n## `One` two\n")];
        return LinkRules.FindViolations(pages, path => pages.Any(page => page.Path == path));
    }

    [GeneratedRegex(@"`(docs/)?[a-z-]+\.md`", RegexOptions.ExplicitCapture)]
    private static partial Regex PageNameInCodeSpan();
}
