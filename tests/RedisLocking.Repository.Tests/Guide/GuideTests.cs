using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>Checks the manual against the product.</summary>
[Tier.Unit]
public sealed class GuideTests
{
    // ExampleTests selects the pages by their content, so it would skip these without an error.
    [Theory]
    [InlineData("README.md")]
    [InlineData("docs/getting-started.md")]
    [InlineData("docs/locks/locks.md")]
    [InlineData("docs/web/endpoints.md")]
    public void Introductory_page_has_an_example_that_is_run(string page) => ExampleTests.PagePaths.ShouldContain(page);

    [Fact]
    public void Troubleshooting_page_quotes_existing_messages()
    {
        var sources = string.Concat(RepositoryFiles.Find("src", "*.cs").Select(RepositoryFiles.Read));
        var table = MarkdownTable.Find("docs/operations/troubleshooting.md", "The message contains");
        var quotedMessages = table.Rows.Select(row => row[0].Trim('"'));

        quotedMessages.Where(message => !sources.Contains(message, StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
