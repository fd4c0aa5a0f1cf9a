using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class InMemoryMinHoldFeaturesTests(InMemoryFixture fixture) : MinHoldFeaturesContract<InMemoryFixture>(fixture);
