using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Sessions;

[Tier.System]
public sealed class ClusterSessionTests(ClusterFixture fixture) : SessionContract<ClusterFixture>(fixture);
