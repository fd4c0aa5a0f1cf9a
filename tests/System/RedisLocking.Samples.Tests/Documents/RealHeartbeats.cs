namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Defines a collection that runs alone. Rerouted heartbeats pass through this process, so other tests could delay them beyond the TTL.</summary>
[CollectionDefinition(nameof(RealHeartbeats), DisableParallelization = true)]
public sealed class RealHeartbeats;
