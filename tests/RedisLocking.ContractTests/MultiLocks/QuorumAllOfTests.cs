using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.System]
public sealed class QuorumAllOfTests(QuorumFixture fixture) : AllOfContract<QuorumFixture>(fixture);
