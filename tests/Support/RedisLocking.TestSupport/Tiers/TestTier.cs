namespace RedisLocking.TestSupport.Tiers;

/// <summary>What a test needs. <c>dotnet test</c> runs the first two tiers.</summary>
public enum TestTier
{
    /// <summary>Only the SDK.</summary>
    Unit,

    /// <summary>One Redis, which stays up.</summary>
    Redis,

    /// <summary>Linux, other programs, several servers, signals or real timers.</summary>
    System,

    /// <summary>The same, for faults that a seed chooses or for volume.</summary>
    Campaign,
}
