using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Unit]
public sealed class TestLocksOneNameOneKindTests(TestLocksFixture fixture) : OneNameOneKindContract<TestLocksFixture>(fixture);
