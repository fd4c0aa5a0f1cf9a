using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Unit]
public sealed class TestLocksAnswerStoreTests(TestLocksFixture fixture) : AnswerStoreContract<TestLocksFixture>(fixture);
