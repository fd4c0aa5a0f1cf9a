using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Projects;

[Tier.Unit]
public sealed partial class SolutionTests
{
    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = RepositoryFiles.Read("RedisLocking.sln").Replace('\\', '/');

        RepositoryFiles.Find(".", "*.csproj").Where(path => !solution.Contains($"\"{path}\"", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    // "dotnet sln add" can add the platforms x64 and x86, which double the size of the file and build the same code.
    [Fact]
    public void Solution_has_only_the_Any_CPU_platform()
    {
        var platforms = Configuration().Matches(RepositoryFiles.Read("RedisLocking.sln")).Select(match => match.Groups["platform"].Value);

        platforms.Distinct().ShouldBe(["Any CPU"], "Delete the lines of the other platforms from RedisLocking.sln.");
    }

    [GeneratedRegex(@"(Debug|Release)\|(?<platform>\w+( \w+)*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Configuration();
}
