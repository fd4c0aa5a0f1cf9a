using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class QuorumMinHoldTests(QuorumFixture fixture) : MinHoldContract<QuorumFixture>(fixture);
