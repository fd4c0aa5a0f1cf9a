using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;
using RedisLocking.TestSupport;

namespace RedisLocking.Analyzers.Tests.Docs;

/// <summary>Verifies that the rules, their documentation and the analyzer release files are consistent.</summary>
[Tier.Unit]
public sealed partial class DocumentedRulesTests
{
    private static readonly string Page = RepositoryRoot.Read("docs/analyzers.md");

    private static readonly IReadOnlyList<DiagnosticDescriptor> Rules = [.. AnalyzedCode.Rules.OrderBy(rule => rule.Id, StringComparer.Ordinal)];

    [Fact]
    public void Every_rule_has_a_section_in_the_analyzer_docs()
    {
        Sections().Keys.ShouldBe(Rules.Select(rule => rule.Id));
        foreach (var rule in Rules)
        {
            Sections()[rule.Id].ShouldStartWith($"**{rule.Title.ToString(null)}");
            Sections()[rule.Id].ShouldContain($"#pragma warning disable {rule.Id}");
        }
    }

    [Fact]
    public void Rules_have_no_help_link_in_a_build_without_a_repository_address() => Rules.ShouldAllBe(rule => rule.HelpLinkUri.Length == 0);

    [Fact]
    public void Analyzer_docs_list_the_default_severity_of_every_rule() =>
        TableRow().Matches(Page).Select(row => (row.Groups["id"].Value, row.Groups["severity"].Value))
            .ShouldBe(Rules.Select(rule => (rule.Id, Severity(rule))));

    [Fact]
    public void Analyzer_release_files_match_the_rules()
    {
        const string folder = "src/RedisLocking.Analyzers/";
        var listed = RepositoryRoot.Read(folder + "AnalyzerReleases.Shipped.md") + RepositoryRoot.Read(folder + "AnalyzerReleases.Unshipped.md");

        // The row of a changed rule follows the original one, and also has the previous category and severity before its notes.
        var currentRows = ReleaseRow().Matches(listed)
            .Select(row => row.Value.Split(" | "))
            .GroupBy(cells => cells[0], (_, rows) => rows.Last())
            .Select(cells => string.Join(" | ", [.. cells[..3], cells[^1]]));

        currentRows.Order(StringComparer.Ordinal).ShouldBe(Rules.Select(rule =>
            $"{rule.Id} | {rule.Category} | {(rule.IsEnabledByDefault ? rule.DefaultSeverity.ToString() : "Disabled")} | {rule.Title.ToString(null)}"));
    }

    [Fact]
    public void Only_the_description_of_a_rule_has_a_trailing_period()
    {
        foreach (var rule in Rules)
        {
            rule.Category.ShouldBe("RedisLocking");
            rule.Title.ToString(null).ShouldNotEndWith(".");
            rule.MessageFormat.ToString(null).ShouldNotEndWith(".");
            rule.Description.ToString(null).ShouldEndWith(".");
        }
    }

    private static string Severity(DiagnosticDescriptor rule)
    {
        var severity = rule.DefaultSeverity switch { DiagnosticSeverity.Info => "suggestion", var other => other.ToString().ToLowerInvariant() };
        return rule.IsEnabledByDefault ? severity : $"off; a {severity}";
    }

    private static Dictionary<string, string> Sections() =>
        Page.Split("\n## ").Skip(1).Select(section => section.Split("\n\n", 2)).ToDictionary(section => section[0], section => section[1]);

    [GeneratedRegex(@"^\| \[(?<id>RL\d{4})\]\(#rl\d{4}\) \| (?<severity>[^|]+) \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex TableRow();

    [GeneratedRegex(@"^RL\d{4} \| .+$", RegexOptions.Multiline)]
    private static partial Regex ReleaseRow();
}
