using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.System]
public sealed class QuorumDeadlockTests(QuorumFixture fixture) : DeadlockContract<QuorumFixture>(fixture);
