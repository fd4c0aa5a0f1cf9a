using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class RedisShareHeldTests(RedisFixture fixture) : ShareHeldContract<RedisFixture>(fixture);
