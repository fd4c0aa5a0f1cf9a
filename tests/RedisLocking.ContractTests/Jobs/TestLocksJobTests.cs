using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Unit]
public sealed class TestLocksJobTests(TestLocksFixture fixture) : JobContract<TestLocksFixture>(fixture);
