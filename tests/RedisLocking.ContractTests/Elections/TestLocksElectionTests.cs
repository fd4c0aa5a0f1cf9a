using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Elections;

[Tier.Unit]
public sealed class TestLocksElectionTests(TestLocksFixture fixture) : ElectionContract<TestLocksFixture>(fixture);
