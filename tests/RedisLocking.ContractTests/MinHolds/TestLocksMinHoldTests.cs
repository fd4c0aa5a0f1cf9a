using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class TestLocksMinHoldTests(TestLocksFixture fixture) : MinHoldContract<TestLocksFixture>(fixture);
