using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Unit]
public sealed class TestLocksResponseStoreTests(TestLocksFixture fixture) : ResponseStoreContract<TestLocksFixture>(fixture);
