using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Unit]
public sealed class WrappedUpgradeTests(WrappedFixture fixture) : UpgradeContract<WrappedFixture>(fixture);
