using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Idempotency;

[Tier.Unit]
public sealed class WrappedResponseStoreTests(WrappedFixture fixture) : ResponseStoreContract<WrappedFixture>(fixture);
