using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Redis]
public sealed class RedisResponseStoreTests(RedisFixture fixture) : ResponseStoreContract<RedisFixture>(fixture);
