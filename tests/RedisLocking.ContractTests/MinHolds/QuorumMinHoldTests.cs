using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.System]
public sealed class QuorumMinHoldTests(QuorumFixture fixture) : MinHoldContract<QuorumFixture>(fixture);
