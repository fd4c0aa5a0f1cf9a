using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.System]
public sealed class ClusterRequestedRunTests(ClusterFixture fixture) : RequestedRunContract<ClusterFixture>(fixture);
