namespace RedisLocking.TestSupport.Tiers;

/// <summary>Specifies what a test requires. <c>dotnet test</c> runs the first two tiers.</summary>
public enum TestTier
{
    /// <summary>The test requires only the SDK.</summary>
    Unit,

    /// <summary>The test requires one Redis server that keeps running.</summary>
    Redis,

    /// <summary>The test requires Linux, other programs, multiple servers, signals, real timers, or much CPU time.</summary>
    System,

    /// <summary>The test has the requirements of <see cref="TestTier.System"/>, and injects seeded faults or generates high load.</summary>
    Campaign,
}
