using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Unit]
public sealed class TestLocksRequestedRunTests(TestLocksFixture fixture) : RequestedRunContract<TestLocksFixture>(fixture);
