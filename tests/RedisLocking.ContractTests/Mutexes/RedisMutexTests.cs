using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Mutexes;

[Tier.Redis]
public sealed class RedisMutexTests(RedisFixture fixture) : MutexContract<RedisFixture>(fixture);
