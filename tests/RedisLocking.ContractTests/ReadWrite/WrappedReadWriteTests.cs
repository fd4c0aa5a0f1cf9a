using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Unit]
public sealed class WrappedReadWriteTests(WrappedFixture fixture) : ReadWriteContract<WrappedFixture>(fixture);
