using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

public sealed class TestLocksJobTests(TestLocksFixture fixture) : JobContract<TestLocksFixture>(fixture);
