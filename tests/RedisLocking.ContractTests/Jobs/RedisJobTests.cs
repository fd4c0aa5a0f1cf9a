using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

public sealed class RedisJobTests(RedisFixture fixture) : JobContract<RedisFixture>(fixture);
