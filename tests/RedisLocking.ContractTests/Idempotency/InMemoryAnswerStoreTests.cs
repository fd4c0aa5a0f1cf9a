using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Unit]
public sealed class InMemoryAnswerStoreTests(InMemoryFixture fixture) : AnswerStoreContract<InMemoryFixture>(fixture);
