using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Unit]
public sealed class InMemoryEveryKindTests(InMemoryFixture fixture) : EveryKindContract<InMemoryFixture>(fixture);
