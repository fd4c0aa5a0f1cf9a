using RedisLocking.TestSupport;

namespace RedisLocking.Simulation.Tests.Bugs;

/// <summary>
/// Verifies only that the patches still apply. <c>tests/run.sh simulate bugs</c> builds the engine with each patch and runs the simulation.
/// </summary>
[Tier.Unit]
public sealed class PlantedBugTests
{
    private const string Folder = "tests/RedisLocking.Simulation.Tests/Bugs";

    public static TheoryData<string> Patches =>
        [.. Directory.GetFiles(Path.Combine(RepositoryRoot.Path, Folder), "*.patch").Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Patches))]
    public void Code_that_each_planted_bug_patches_still_exists(string patch)
    {
        // The diff of each file starts with "+++ b/PATH". Its context lines start with a space, and its removed lines with a minus sign.
        var fileDiffs = RepositoryRoot.Read($"{Folder}/{patch}").Split("\n+++ b/")[1..];

        fileDiffs.ShouldNotBeEmpty();
        foreach (var fileDiff in fileDiffs)
        {
            var lines = fileDiff.Split("\ndiff ")[0].Split('\n');
            var path = lines[0];
            var originalLines = lines[1..].Where(line => line is [' ' or '-', ..]).Select(line => line[1..]);
            RepositoryRoot.Read(path).ShouldContain(string.Join('\n', originalLines), Case.Sensitive);
        }
    }
}
