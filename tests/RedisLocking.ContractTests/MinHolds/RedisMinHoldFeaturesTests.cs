using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class RedisMinHoldFeaturesTests(RedisFixture fixture) : MinHoldFeaturesContract<RedisFixture>(fixture);
