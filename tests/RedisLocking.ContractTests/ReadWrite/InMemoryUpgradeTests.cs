using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Unit]
public sealed class InMemoryUpgradeTests(InMemoryFixture fixture) : UpgradeContract<InMemoryFixture>(fixture);
