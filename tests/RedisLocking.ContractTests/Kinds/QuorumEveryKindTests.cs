using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.System]
public sealed class QuorumEveryKindTests(QuorumFixture fixture) : EveryKindContract<QuorumFixture>(fixture);
