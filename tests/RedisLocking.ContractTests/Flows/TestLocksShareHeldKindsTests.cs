using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class TestLocksShareHeldKindsTests(TestLocksFixture fixture) : ShareHeldKindsContract<TestLocksFixture>(fixture);
