using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Redis]
public sealed class RedisOneNameOneKindTests(RedisFixture fixture) : OneNameOneKindContract<RedisFixture>(fixture);
