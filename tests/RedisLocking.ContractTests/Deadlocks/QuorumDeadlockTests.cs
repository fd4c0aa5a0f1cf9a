using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class QuorumDeadlockTests(QuorumFixture fixture) : DeadlockContract<QuorumFixture>(fixture);
