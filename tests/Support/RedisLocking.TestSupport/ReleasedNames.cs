using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>Compares names that users depend on with a snapshot file, which lists the released names, one per line.</summary>
public static class ReleasedNames
{
    private const string UpdateVariable = "REDISLOCKING_UPDATE_SNAPSHOTS";

    /// <summary>
    /// Asserts that every name in the snapshot still exists. New names are allowed. To add them to the snapshot for a release,
    /// run the test with <c>REDISLOCKING_UPDATE_SNAPSHOTS=1</c>.
    /// </summary>
    /// <param name="snapshot">The path of the snapshot, relative to the repository root.</param>
    /// <param name="currentNames">The names in the current build.</param>
    public static void AssertAllExist(string snapshot, IEnumerable<string> currentNames)
    {
        var path = Path.Combine(RepositoryRoot.Path, snapshot);
        var current = currentNames.ToList();
        var released = File.ReadAllLines(path);

        var missing = released.Except(current).ToList();
        Assert.True(missing.Count == 0, $"These released names in {snapshot} no longer exist:\n{string.Join('\n', missing)}");

        if (Environment.GetEnvironmentVariable(UpdateVariable) == "1")
            File.WriteAllLines(path, current.Distinct().Order(StringComparer.Ordinal));
        else
            Assert.NotEmpty(released);
    }
}
