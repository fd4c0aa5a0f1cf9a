using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Sessions;

[Tier.Unit]
public sealed class TestLocksSessionTests(TestLocksFixture fixture) : SessionContract<TestLocksFixture>(fixture);
