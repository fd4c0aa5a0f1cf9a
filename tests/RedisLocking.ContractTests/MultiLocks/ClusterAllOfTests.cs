using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.System]
public sealed class ClusterAllOfTests(ClusterFixture fixture) : AllOfContract<ClusterFixture>(fixture);
