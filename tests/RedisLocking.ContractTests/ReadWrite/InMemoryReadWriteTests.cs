using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Unit]
public sealed class InMemoryReadWriteTests(InMemoryFixture fixture) : ReadWriteContract<InMemoryFixture>(fixture);
