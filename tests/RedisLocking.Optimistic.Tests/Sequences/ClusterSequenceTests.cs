using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Sequences;

[Tier.System]
public sealed class ClusterSequenceTests(ClusterStoreFixture fixture) : SequenceContract<ClusterStoreFixture>(fixture);
