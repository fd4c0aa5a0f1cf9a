using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Unit]
public sealed class TestLocksReadWriteTests(TestLocksFixture fixture) : ReadWriteContract<TestLocksFixture>(fixture);
