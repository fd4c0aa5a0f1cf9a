using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class RedisShareHeldKindsTests(RedisFixture fixture) : ShareHeldKindsContract<RedisFixture>(fixture);
