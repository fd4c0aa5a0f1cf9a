using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that every link in the documents refers to an existing file and heading.</summary>
[Tier.Unit]
public sealed partial class LinkTests
{
    internal static readonly IReadOnlyList<string> Documents =
        [.. RepositoryDocuments.Paths, "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", .. RepositoryFiles.Find("charts", "*.md")];

    [Fact]
    public void Documents_have_no_broken_links() =>
        LinkRules.FindViolations([.. Documents.Select(MarkdownPage.Read)], path => File.Exists(RepositoryFiles.FullPath(path))).ShouldBeEmpty();

    [Fact]
    public void Documents_link_to_pages_instead_of_only_mentioning_their_file_names() =>
        Documents.SelectMany(path => NamedPage().Matches(RepositoryFiles.Read(path)).Select(match => $"{path}: {match.Value}")).ShouldBeEmpty();

    [Fact]
    public void Readme_links_to_an_index_of_all_pages()
    {
        var listed = MarkdownPage.Read("docs/README.md").Links.Select(link => $"docs/{link}");

        MarkdownPage.Read("README.md").Links.ShouldContain("docs/README.md");
        RepositoryFiles.Find("docs", "*.md").Except(listed).ShouldBe(["docs/README.md"]);
    }

    [Fact]
    public void Pages_referenced_by_released_packages_and_messages_still_exist()
    {
        string[] pages =
        [
            "analyzers", "aspnetcore", "cli", "clients", "elections", "entity-framework", "fencing", "from-distributedlock", "from-redlock-net",
            "idempotency", "jobs", "locks", "mediatr", "mongodb", "optimistic", "redis", "testing",
        ];

        pages.Select(page => $"docs/{page}.md").ShouldBeSubsetOf(Documents);
        MarkdownPage.Read("README.md").Anchors.ShouldContain("packages");
    }

    [Theory]
    [InlineData("[a](b.md)")]
    [InlineData("[a](b.md#one-two)")]
    [InlineData("[a](b.md#one-two-1)")]
    [InlineData("[`[x]` a](./b.md)")]
    [InlineData("[a](../docs/b.md)")]
    [InlineData("[a](https://example.org/nothing)")]
    [InlineData("```\n[a](nothing.md)\n```")]
    [InlineData("`[a](nothing.md)`")]
    public void Valid_link_is_not_reported(string markdown) => Violations(markdown).ShouldBeEmpty();

    [Theory]
    [InlineData("[a](nothing.md)", "docs/a.md: nothing.md leads to docs/nothing.md, which does not exist")]
    [InlineData("[a](docs/b.md)", "docs/a.md: docs/b.md leads to docs/docs/b.md, which does not exist")]
    [InlineData("[a](b.md#three)", "docs/a.md: docs/b.md has no heading for b.md#three")]
    [InlineData("[a](#one-two)", "docs/a.md: docs/a.md has no heading for #one-two")]
    [InlineData("[a](../../b.md)", "docs/a.md: ../../b.md leads to ../../b.md, which does not exist")]
    public void Broken_link_is_reported(string markdown, string violation) => Violations(markdown).ShouldBe([violation]);

    private static IReadOnlyList<string> Violations(string markdown)
    {
        MarkdownPage[] pages = [MarkdownPage.Parse("docs/a.md", markdown), MarkdownPage.Parse("docs/b.md", "# One, *two*\n\n## `One` two\n")];
        return LinkRules.FindViolations(pages, path => pages.Any(page => page.Path == path));
    }

    [GeneratedRegex(@"`(docs/)?[a-z-]+\.md`", RegexOptions.ExplicitCapture)]
    private static partial Regex NamedPage();
}
