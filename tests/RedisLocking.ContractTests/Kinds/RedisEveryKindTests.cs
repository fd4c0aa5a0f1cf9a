using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Redis]
public sealed class RedisEveryKindTests(RedisFixture fixture) : EveryKindContract<RedisFixture>(fixture);
