using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>The guide stays short enough to read through, and its pages have one shape.</summary>
[Tier.Unit]
public sealed class GuideTests
{
    private static readonly IReadOnlyList<string> Pages = RepositoryFiles.Find("docs/guide", "*.md");

    internal static IEnumerable<string> Topics =>
        Pages.Where(page => Path.GetFileNameWithoutExtension(page) is not ("getting-started" or "concepts" or "troubleshooting"));

    public static TheoryData<string> TopicPages => [.. Topics];

    [Fact]
    public void The_guide_has_at_most_15_pages_and_100_kilobytes()
    {
        Pages.Count.ShouldBeLessThanOrEqualTo(15);
        Pages.Sum(page => RepositoryFiles.Read(page).Length).ShouldBeLessThan(100_000, "Move a topic to the reference. Do not compress sentences.");
    }

    [Theory]
    [MemberData(nameof(TopicPages))]
    public void A_page_has_the_usual_sections_and_at_most_five_limits(string page)
    {
        var sections = RepositoryFiles.Read(page).ReplaceLineEndings("\n").Split("\n## ")[1..].Select(section => section.Split('\n')).ToList();

        sections.Select(lines => lines[0]).ShouldBe(["Example", "What you see", "Usual options", "A common mistake", "Limits", "Reference"]);
        sections.Single(lines => lines[0] == "Limits").Count(line => line.StartsWith('-')).ShouldBeInRange(1, 5);
    }

    [Fact]
    public void The_messages_of_troubleshooting_are_those_of_the_product()
    {
        var sources = string.Concat(RepositoryFiles.Find("src", "*.cs").Select(RepositoryFiles.Read));

        MarkdownTable.Find("docs/guide/troubleshooting.md", "the message contains").Rows
            .Select(row => row[0].Trim('"')).Where(message => !sources.Contains(message, StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
