using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Redis]
public sealed class RedisUpgradeTests(RedisFixture fixture) : UpgradeContract<RedisFixture>(fixture);
