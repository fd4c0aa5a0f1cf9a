using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class RedisMinHoldTests(RedisFixture fixture) : MinHoldContract<RedisFixture>(fixture);
