using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class TestLocksShareHeldTests(TestLocksFixture fixture) : ShareHeldContract<TestLocksFixture>(fixture);
