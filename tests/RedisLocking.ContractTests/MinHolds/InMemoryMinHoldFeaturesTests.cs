using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Unit]
public sealed class InMemoryMinHoldFeaturesTests(InMemoryFixture fixture) : MinHoldFeaturesContract<InMemoryFixture>(fixture);
