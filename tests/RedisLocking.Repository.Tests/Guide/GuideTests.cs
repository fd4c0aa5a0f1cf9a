using System.Globalization;
using System.Text.Json.Nodes;
using RedisLocking.Repository.Tests.Docs;
using RedisLocking.Repository.Tests.Packages;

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
    [InlineData("docs/web/mediatr.md")]
    public void Introductory_page_has_an_example_that_is_run(string page) => ExampleTests.PagePaths.ShouldContain(page);

    [Theory]
    [InlineData("readme-endpoint", "README.md")]
    [InlineData("readme-request", "docs/web/mediatr.md")]
    public void README_example_is_part_of_a_program_that_is_run(string region, string page)
    {
        var example = DocumentCode.Find("README.md", QuickStart.Readme).Single(code => code.Region == region);

        var program = Walkthrough.Parse(RepositoryFiles.Read(page)).Programs.ShouldHaveSingleItem();

        program.ShouldContain(example.Text, Case.Sensitive);
    }

    [Fact]
    public void README_program_contains_the_fencing_line_of_the_introduction()
    {
        const string line = "builder.AddFence<ShopDb>();";

        QuickStart.Readme.ShouldContain($"`{line}`", Case.Sensitive);
        QuickStart.Program.ShouldContain(line, Case.Sensitive);
    }

    [Theory]
    [InlineData("README.md", ".NET SDK, version {0} or later")]
    [InlineData("README.md", "ASP.NET Core {0} runtime")]
    [InlineData("README.md", "Distributed locks for .NET {0} ")]
    [InlineData("docs/getting-started.md", ".NET SDK (version {0} or later)")]
    public void Page_requires_the_dotnet_version_of_global_json(string page, string requirement)
    {
        var sdkVersion = JsonNode.Parse(RepositoryFiles.Read("global.json"))!["sdk"]!["version"]!.GetValue<string>();
        var expected = string.Format(CultureInfo.InvariantCulture, requirement, Version.Parse(sdkVersion).Major);

        RepositoryFiles.Read(page).ShouldContain(expected, Case.Sensitive);
    }

    [Fact]
    public void Troubleshooting_page_quotes_existing_messages()
    {
        var sources = string.Concat(RepositoryFiles.Find("src", "*.cs").Select(RepositoryFiles.Read));
        var table = MarkdownTable.Find("docs/operations/troubleshooting.md", "The message contains");
        var quotedMessages = table.Rows.Select(row => row[0].Trim('"'));

        quotedMessages.Where(message => !sources.Contains(message, StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
