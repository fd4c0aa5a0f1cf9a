using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Unit]
public sealed class InMemoryResponseStoreTests(InMemoryFixture fixture) : ResponseStoreContract<InMemoryFixture>(fixture);
