using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Unit]
public sealed class TestLocksUpgradeTests(TestLocksFixture fixture) : UpgradeContract<TestLocksFixture>(fixture);
