using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Projects;

/// <summary>Checks the test tiers. <see cref="TierIsDeclaredAttribute"/> verifies at run time that each test class has a tier.</summary>
[Tier.Unit]
public sealed partial class TierTests
{
    private static IEnumerable<(string Path, string Text)> Sources =>
        RepositoryFiles.Find("tests", "*.cs").Select(path => (path, RepositoryFiles.Read(path).ReplaceLineEndings("\n")));

    private static string[] FullStages => ReadScript("needs").Split("full_stages=(")[1].Split(')')[0].Split(' ');

    [Fact]
    public void CI_runs_every_tier()
    {
        var tiers = ReadScript("tiers");
        var higherTiers = Enum.GetValues<TestTier>().Where(tier => tier > TestTier.Redis).ToArray();
        var excludingFilter = string.Join("&amp;", higherTiers.Select(tier => $"Tier!={tier}"));
        var includingArguments = string.Join(' ', higherTiers.Select(tier => $"-trait Tier={tier}"));

        // 'dotnet test' runs every tier that its filter doesn't exclude.
        RepositoryFiles.Read("Directory.Build.props").ShouldContain($">{excludingFilter}<");
        ReadScript("ci").ShouldContain("\nmeasure sdk-only run_command sdk-only --no-build\n");

        // The sdk-only command uses Garnet, so the Redis tier must also run on Redis.
        ReadScript("jobs").ShouldContain($"--filter 'Tier=Redis&{excludingFilter.Replace("&amp;", "&", StringComparison.Ordinal)}' ;;");
        tiers.ShouldContain("long_targets=(dotnet-test ");
        tiers.ShouldContain($"ci/*) printf '%s\\n' {includingArguments} -trait- Suite=Extended ;;");
        ReadScript("ci").ShouldContain("\nrun_command suite ci\n");
        RepositoryFiles.Read(".ci/run").ShouldContain("exec tests/run.sh ci");
    }

    [Fact]
    public void Full_run_includes_the_extended_tests_that_CI_excludes()
    {
        var (name, value) = new ExtendedAttribute().GetTraits().ShouldHaveSingleItem();

        ReadScript("tiers").ShouldContain($"extended/*) printf '%s\\n' -trait {name}={value} ;;", Case.Sensitive);
        ReadScript("full").ShouldContain("extended) run_command suite extended ;;", Case.Sensitive);
        FullStages.ShouldContain("extended");
    }

    [Fact]
    public void Full_run_includes_the_command_of_every_category()
    {
        var categories = Sources.SelectMany(source => Category().Matches(source.Text)).Select(match => match.Groups["name"].Value).ToHashSet();

        categories.ShouldNotBeEmpty();
        FullStages.ShouldContain("ci");
        foreach (var command in categories.Select(category => category.ToLowerInvariant()).Except(FullStages))
            ReadScript("ci").ShouldContain($"\nrun_command {command} ", Case.Sensitive);
    }

    [Fact]
    public void Unit_and_Redis_tiers_do_not_measure_time_or_use_real_delays()
    {
        var waits =
            from source in Sources
            where LowerTier().IsMatch(source.Text)
            from member in BetweenMembers().Split(source.Text)
            where !HigherTier().IsMatch(member)
            from wait in RealWait().Matches(member)
            select $"{source.Path}: {wait.Value}";

        waits.ShouldBeEmpty("Advance an injected clock, wait for a condition, or move the test to the System tier.");
    }

    private static string ReadScript(string name) => RepositoryFiles.Read($"tests/Support/parts/{name}.sh").ReplaceLineEndings("\n");

    [GeneratedRegex("""Trait\("Category", "(?<name>\w+)"\)""")]
    private static partial Regex Category();

    [GeneratedRegex(@"^\[Tier\.(Unit|Redis)\b", RegexOptions.Multiline)]
    private static partial Regex LowerTier();

    [GeneratedRegex(@"\[Tier\.(System|Campaign)\b")]
    private static partial Regex HigherTier();

    [GeneratedRegex(@"\n\n(?=    \S)")]
    private static partial Regex BetweenMembers();

    // An infinite delay, or a delay on an injected clock, doesn't depend on real time. The brackets in "[w]" keep the pattern from matching itself.
    [GeneratedRegex(@"Task\.Delay\((?!Timeout\.Infinite|-1|.*, _?time\)).*|Thread\.Sleep\(.*|Stop[w]atch.*")]
    private static partial Regex RealWait();
}
