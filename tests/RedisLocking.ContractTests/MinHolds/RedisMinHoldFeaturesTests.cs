using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Redis]
public sealed class RedisMinHoldFeaturesTests(RedisFixture fixture) : MinHoldFeaturesContract<RedisFixture>(fixture);
