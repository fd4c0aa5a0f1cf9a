using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Unit]
public sealed class WrappedEveryKindTests(WrappedFixture fixture) : EveryKindContract<WrappedFixture>(fixture);
