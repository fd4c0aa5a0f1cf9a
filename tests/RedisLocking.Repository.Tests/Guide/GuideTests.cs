using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>Checks the guide against the product.</summary>
[Tier.Unit]
public sealed class GuideTests
{
    private static readonly IReadOnlyList<string> Pages = RepositoryFiles.Find("docs/guide", "*.md");

    internal static IEnumerable<string> Topics =>
        Pages.Where(page => Path.GetFileNameWithoutExtension(page) is not ("getting-started" or "concepts" or "troubleshooting"));

    [Fact]
    public void Troubleshooting_page_quotes_existing_messages()
    {
        var sources = string.Concat(RepositoryFiles.Find("src", "*.cs").Select(RepositoryFiles.Read));

        MarkdownTable.Find("docs/guide/troubleshooting.md", "the message contains").Rows
            .Select(row => row[0].Trim('"')).Where(message => !sources.Contains(message, StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
