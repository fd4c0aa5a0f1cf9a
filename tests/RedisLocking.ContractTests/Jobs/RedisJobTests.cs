using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Redis]
public sealed class RedisJobTests(RedisFixture fixture) : JobContract<RedisFixture>(fixture);
