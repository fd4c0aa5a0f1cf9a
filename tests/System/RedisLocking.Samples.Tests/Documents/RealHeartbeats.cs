namespace RedisLocking.Samples.Tests;

/// <summary>These tests run alone. A redirected heartbeat passes through this process, so other tests could hold it up for the TTL of its edit.</summary>
[CollectionDefinition(nameof(RealHeartbeats), DisableParallelization = true)]
public sealed class RealHeartbeats;
