using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Unit]
public sealed class InMemoryMinHoldTests(InMemoryFixture fixture) : MinHoldContract<InMemoryFixture>(fixture);
