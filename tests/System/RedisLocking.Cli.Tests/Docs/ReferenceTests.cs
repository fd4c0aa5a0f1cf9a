using System.CommandLine;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using RedisLocking.Cli.Commands;
using RedisLocking.Cli.Output;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Docs;

/// <summary>Tests that docs/cli.md matches the command tree.</summary>
public sealed partial class ReferenceTests
{
    private static readonly string Page = RepositoryRoot.Read("docs/cli.md");
    private static readonly RootCommand Root = RedislockCommand.Create(new CommandHost(TimeProvider.System));

    public static TheoryData<string> Headings =>
        [.. Document.GetHeadings(Page).Where(heading => heading.Split(", ").All(name => Root.Subcommands.Any(symbol => symbol.Name == name)))];

    private static IEnumerable<Option> AllOptions => Root.Subcommands.SelectMany(symbol => symbol.Options).Concat(Root.Options);

    [Fact]
    public void Every_command_has_a_documentation_section() =>
        Headings.SelectMany(row => row.Data.Split(", ")).Order().ShouldBe(Root.Subcommands.Select(symbol => symbol.Name).Order());

    [Theory]
    [MemberData(nameof(Headings))]
    public void Options_in_a_command_section_exist_for_that_command(string heading)
    {
        var options = Root.Subcommands
            .Where(symbol => heading.Split(", ").Contains(symbol.Name))
            .SelectMany(symbol => symbol.Options)
            .Concat(Root.Options);

        GetDocumentedOptions(Document.GetSection(Page, heading)).Except(options.Select(option => option.Name)).ShouldBeEmpty();
    }

    [Fact]
    public void Every_documented_option_exists()
    {
        var documented = GetDocumentedOptions(Page).ToList();

        documented.Count.ShouldBeGreaterThan(10);
        documented.Except(AllOptions.Select(option => option.Name)).ShouldBeEmpty();
    }

    [Fact]
    public void Every_option_is_described_in_the_help() =>
        AllOptions.Where(option => string.IsNullOrWhiteSpace(option.Description)).Select(option => option.Name).ShouldBeEmpty();

    [Fact]
    public void Every_environment_variable_is_documented()
    {
        var variables = VariableRegex().Matches(string.Concat(Root.Options.Select(symbol => symbol.Description)))
            .Select(match => match.Value)
            .Distinct()
            .ToList();

        variables.Count.ShouldBe(6);
        VariableRegex().Matches(Document.GetSection(Page, "Global options")).Select(match => match.Value).Distinct().Order().ShouldBe(variables.Order());
    }

    [Fact]
    public void Every_exit_code_is_documented()
    {
        var codes = typeof(ExitCodes).GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => (int)field.GetValue(null)!).Distinct().Order();

        ExitCodeRowRegex().Matches(Document.GetSection(Page, "Exit codes"))
            .Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))
            .Order()
            .ShouldBe(codes);
    }

    [Fact]
    public void Every_documented_example_can_be_parsed()
    {
        var lines = Document.GetCodeBlocks(Page, "sh")
            .SelectMany(block => block.Split('\n'))
            .Where(line => line.StartsWith("redislock ", StringComparison.Ordinal))
            .ToList();

        lines.Count.ShouldBeGreaterThan(10);
        foreach (var line in lines)
            Example.ShouldParse(Root, line);
    }

    private static IEnumerable<string> GetDocumentedOptions(string section) =>
        OptionRegex().Matches(section).Select(match => match.Groups[1].Value).Distinct();

    [GeneratedRegex("REDISLOCK_[A-Z_]+")]
    private static partial Regex VariableRegex();

    [GeneratedRegex(@"^\| (\d+) \|", RegexOptions.Multiline)]
    private static partial Regex ExitCodeRowRegex();

    [GeneratedRegex("`(--[a-z-]+)`")]
    private static partial Regex OptionRegex();
}
