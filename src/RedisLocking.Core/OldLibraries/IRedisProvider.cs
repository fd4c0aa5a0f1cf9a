namespace RedisLocking.OldLibraries;

/// <summary>What the adapters need from a provider in Redis, because the old libraries have no hold-off.</summary>
internal interface IRedisProvider
{
    /// <summary>The longest TTL that the hold-off allows. Null without one.</summary>
    TimeSpan? LongestTtl { get; }

    /// <summary>Lets servers grant at once that only the old library has used so far.</summary>
    void ExpectUnusedServers();
}
