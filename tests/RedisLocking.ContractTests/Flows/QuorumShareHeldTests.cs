using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.System]
public sealed class QuorumShareHeldTests(QuorumFixture fixture) : ShareHeldContract<QuorumFixture>(fixture);
