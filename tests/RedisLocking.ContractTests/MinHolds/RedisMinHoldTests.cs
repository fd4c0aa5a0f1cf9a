using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Redis]
public sealed class RedisMinHoldTests(RedisFixture fixture) : MinHoldContract<RedisFixture>(fixture);
