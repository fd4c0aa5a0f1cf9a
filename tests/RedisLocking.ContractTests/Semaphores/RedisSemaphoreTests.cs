using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Semaphores;

[Tier.Redis]
public sealed class RedisSemaphoreTests(RedisFixture fixture) : SemaphoreContract<RedisFixture>(fixture);
