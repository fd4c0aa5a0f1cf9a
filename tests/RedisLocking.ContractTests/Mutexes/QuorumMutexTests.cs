using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Mutexes;

[Tier.System]
public sealed class QuorumMutexTests(QuorumFixture fixture) : MutexContract<QuorumFixture>(fixture);
