using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class InMemoryMinHoldTests(InMemoryFixture fixture) : MinHoldContract<InMemoryFixture>(fixture);
