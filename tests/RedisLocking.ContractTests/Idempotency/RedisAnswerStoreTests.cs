using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Redis]
public sealed class RedisAnswerStoreTests(RedisFixture fixture) : AnswerStoreContract<RedisFixture>(fixture);
