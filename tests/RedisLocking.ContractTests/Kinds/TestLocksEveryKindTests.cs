using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Unit]
public sealed class TestLocksEveryKindTests(TestLocksFixture fixture) : EveryKindContract<TestLocksFixture>(fixture);
