using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;
using RedisLocking.TestSupport;

namespace RedisLocking.Analyzers.Tests.Docs;

/// <summary>Verifies that each incorrect example in the docs produces its diagnostic, and that each correct example produces none.</summary>
[Tier.Unit]
public sealed partial class DocumentedExamplesTests
{
    [Fact]
    public async Task Documented_examples_produce_exactly_the_documented_diagnostics()
    {
        var source = RepositoryRoot.Read("tests/RedisLocking.Repository.Tests/Snippets/Mistakes.cs");
        using var workspace = new AdhocWorkspace();
        var found = (await AnalyzedCode.FindAsync(AnalyzedCode.CreateProject(workspace, source))).ToList();

        foreach (var region in Region().Matches(source).Cast<Match>())
        {
            if (region.Groups["id"].Value == "rl0010")
                found.AddRange(await FindInProgramAsync(region));

            var id = region.Groups["id"].Value.ToUpperInvariant();
            var inside = found.Where(diagnostic =>
                diagnostic.Location.SourceSpan.Start >= region.Index && diagnostic.Location.SourceSpan.End <= region.Index + region.Length).ToList();
            if (region.Groups["kind"].Value == "wrong")
                inside.Select(diagnostic => diagnostic.Id).Distinct().ShouldBe([id], region.Value);
            else
                inside.ShouldBeEmpty(region.Value);
            found.RemoveAll(inside.Contains);
        }

        found.ShouldBeEmpty();
    }

    // RL0010 analyzes a whole executable, so the region is compiled separately. Padding preserves its position in the file.
    private static async Task<IReadOnlyList<Diagnostic>> FindInProgramAsync(Match region)
    {
        using var workspace = new AdhocWorkspace();
        var program = new string(' ', region.Index) + region.Value;
        return await AnalyzedCode.FindAsync(AnalyzedCode.CreateProject(workspace, program).AsExecutable());
    }

    [GeneratedRegex(@"#region (?<id>rl\d{4})[a-z-]*-(?<kind>wrong|right)\n.*?#endregion", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Region();
}
