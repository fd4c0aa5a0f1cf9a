using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class QuorumShareHeldTests(QuorumFixture fixture) : ShareHeldContract<QuorumFixture>(fixture);
