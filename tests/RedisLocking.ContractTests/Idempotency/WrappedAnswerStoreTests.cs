using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Unit]
public sealed class WrappedAnswerStoreTests(WrappedFixture fixture) : AnswerStoreContract<WrappedFixture>(fixture);
